package io.keelmq.operate;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Finds the fields and methods that a jar uses and a class path lacks. The JVM reports each of them
 * only when the code runs. Reads class files as in chapter 4 of the JVM specification.
 */
final class Linkage implements AutoCloseable {
  private record Use(String owner, String member) {}

  private record ClassFile(List<String> supertypes, Set<String> members, List<Use> uses) {}

  private final URLClassLoader classPath;
  private final Map<String, Optional<ClassFile>> known = new HashMap<>();

  Linkage(List<Path> jars) throws IOException {
    var urls = new ArrayList<URL>();
    for (Path jar : jars) {
      urls.add(jar.toUri().toURL());
    }
    classPath = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  /**
   * @param owners selects the classes whose members are looked up, by names such as {@code a/b/C}
   */
  Set<String> missing(Path jar, Predicate<String> owners) throws IOException {
    var missing = new TreeSet<String>();
    try (var zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry :
          zip.stream().filter(each -> each.getName().endsWith(".class")).toList()) {
        for (Use use : parse(zip.getInputStream(entry)).uses()) {
          if (owners.test(use.owner()) && !has(use.owner(), use.member())) {
            missing.add(use.owner() + "." + use.member());
          }
        }
      }
    }
    return missing;
  }

  private boolean has(String type, String member) {
    return known
        .computeIfAbsent(type, this::find)
        .filter(file ->
            file.members().contains(member)
                || (!member.startsWith("<init>")
                    && file.supertypes().stream().anyMatch(above -> has(above, member))))
        .isPresent();
  }

  private Optional<ClassFile> find(String type) {
    try (InputStream in = classPath.getResourceAsStream(type + ".class")) {
      return in == null ? Optional.empty() : Optional.of(parse(in));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ClassFile parse(InputStream bytes) throws IOException {
    var in = new DataInputStream(new BufferedInputStream(bytes));
    in.skipNBytes(8);
    int constants = in.readUnsignedShort();
    var texts = new String[constants];
    var first = new int[constants];
    var second = new int[constants];
    var references = new ArrayList<Integer>();
    int at = 1;
    while (at < constants) {
      int tag = in.readUnsignedByte();
      switch (tag) {
        case 1 -> texts[at] = in.readUTF();
        case 7, 8, 16, 19, 20 -> first[at] = in.readUnsignedShort();
        case 15 -> in.skipNBytes(3);
        case 5, 6 -> in.skipNBytes(8);
        default -> {
          first[at] = in.readUnsignedShort();
          second[at] = in.readUnsignedShort();
        }
      }
      // A field, a method, or a method of an interface.
      if (tag >= 9 && tag <= 11) {
        references.add(at);
      }
      // A long or a double takes two entries.
      at += tag == 5 || tag == 6 ? 2 : 1;
    }
    var uses = new ArrayList<Use>();
    for (int reference : references) {
      int member = second[reference];
      uses.add(
          new Use(
              texts[first[first[reference]]], texts[first[member]] + ":" + texts[second[member]]));
    }
    in.skipNBytes(4);
    var supertypes = new ArrayList<String>();
    Optional.ofNullable(texts[first[in.readUnsignedShort()]]).ifPresent(supertypes::add);
    for (int interfaces = in.readUnsignedShort(); interfaces > 0; interfaces--) {
      supertypes.add(texts[first[in.readUnsignedShort()]]);
    }
    Set<String> fieldsAndMethods = members(in, texts);
    fieldsAndMethods.addAll(members(in, texts));
    return new ClassFile(supertypes, fieldsAndMethods, uses);
  }

  private static Set<String> members(DataInputStream in, String[] texts) throws IOException {
    var members = new HashSet<String>();
    for (int left = in.readUnsignedShort(); left > 0; left--) {
      in.skipNBytes(2);
      members.add(texts[in.readUnsignedShort()] + ":" + texts[in.readUnsignedShort()]);
      for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
        in.skipNBytes(2);
        in.skipNBytes(in.readInt());
      }
    }
    return members;
  }

  @Override
  public void close() throws IOException {
    classPath.close();
  }
}
