package io.keelmq.local.demo;

import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * A text that exists on every machine with a JDK: the declarations of the JDK's own classes. Each
 * class is one file, with one line for each class, field and method. The same JDK gives the same
 * text. Immutable.
 *
 * @param source a description of the text for the user
 */
record DemoText(String source, List<DemoText.TextFile> files, long lines) {

  /** One file of the text. Its name is the key of its lines. */
  record TextFile(String name, List<String> lines) {}

  /** Reads whole modules, java.base first, then by name, until there are {@code minLines} lines. */
  static DemoText ofThisJdk(long minLines) {
    var files = new ArrayList<TextFile>();
    long lines = 0;
    Path root = FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/modules");
    try {
      for (Path module : modules(root)) {
        if (lines >= minLines) {
          break;
        }
        List<TextFile> more = classes(module);
        files.addAll(more);
        lines += more.stream().mapToLong(file -> file.lines().size()).sum();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the JDK's modules", e);
    }
    if (lines < minLines) {
      throw new ClusterFailure(
          ClusterFailure.Kind.PRECONDITION,
          "this JDK's classes give %d lines, expected %d; use a full JDK or fewer --lines"
              .formatted(lines, minLines));
    }
    String source =
        "the declarations of %d classes of JDK %s"
            .formatted(files.size(), System.getProperty("java.version"));
    return new DemoText(source, List.copyOf(files), lines);
  }

  /** The size of the lines without their line ends. */
  long bytes() {
    return files.stream()
        .flatMap(file -> file.lines().stream())
        .mapToLong(line -> line.getBytes(StandardCharsets.UTF_8).length)
        .sum();
  }

  String sha256() {
    MessageDigest digest = newDigest();
    for (TextFile file : files) {
      file.lines().forEach(line -> update(digest, line));
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** Adds the line and its line end. */
  static void update(MessageDigest digest, String line) {
    digest.update(line.getBytes(StandardCharsets.UTF_8));
    digest.update((byte) '\n');
  }

  private static List<Path> modules(Path root) throws IOException {
    var modules = new ArrayList<Path>();
    modules.add(root.resolve("java.base"));
    try (var all = Files.list(root)) {
      all.filter(module -> !module.endsWith("java.base")).sorted().forEach(modules::add);
    }
    return modules;
  }

  private static List<TextFile> classes(Path module) throws IOException {
    try (var all = Files.walk(module)) {
      return all.map(path -> module.relativize(path).toString())
          .filter(file -> file.endsWith(".class"))
          .sorted()
          .map(file ->
              new TextFile(
                  module.getFileName() + "/" + file,
                  ClassDeclarations.of(file.replace(".class", "").replace('/', '.'))))
          .filter(file -> !file.lines().isEmpty())
          .toList();
    }
  }
}
