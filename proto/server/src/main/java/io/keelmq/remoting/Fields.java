package io.keelmq.remoting;

import java.util.AbstractMap;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The fields of a decoded header. They are few, so a search through their hashes costs less than
 * building a table. One thread fills it. It is immutable once a {@link Frame} has it.
 */
final class Fields extends AbstractMap<String, String> {

  private static final int USUAL_FIELDS = 16;

  /** The hash of each name. */
  private int[] hashes = new int[USUAL_FIELDS];

  /** Each name, followed by its value. */
  private String[] texts = new String[2 * USUAL_FIELDS];

  private int size;
  private int repeats;

  /**
   * @throws RemotingException if there are too many fields, or this one has another value
   */
  void add(String name, String value) {
    if (size + repeats == FrameCodec.MAX_FIELDS) {
      throw FrameCodec.malformed("expected at most " + FrameCodec.MAX_FIELDS + " fields");
    }
    String earlier = get(name);
    if (earlier == null) {
      append(name, value);
    } else if (earlier.equals(value)) {
      // Java's client writes the fields of a signed binary header twice.
      repeats++;
    } else {
      throw FrameCodec.malformed("the field %.64s has two values".formatted(name));
    }
  }

  /**
   * A copy in which some fields have other names. They replace the fields that had those names.
   *
   * @param newNames by the old ones
   */
  static Fields renamed(Map<String, String> fields, Map<String, String> newNames) {
    var copy = new Fields();
    fields.forEach((name, value) -> {
      String newName = newNames.getOrDefault(name, name);
      int index = copy.indexOf(newName);
      if (index < 0) {
        copy.append(newName, value);
      } else if (!newName.equals(name)) {
        copy.texts[2 * index + 1] = value;
      }
    });
    return copy;
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public boolean containsKey(Object name) {
    return indexOf(name) >= 0;
  }

  @Override
  public String get(Object name) {
    return getOrDefault(name, null);
  }

  @Override
  public String getOrDefault(Object name, String absent) {
    int index = indexOf(name);
    return index < 0 ? absent : texts[2 * index + 1];
  }

  @Override
  public void forEach(BiConsumer<? super String, ? super String> action) {
    for (int i = 0; i < size; i++) {
      action.accept(texts[2 * i], texts[2 * i + 1]);
    }
  }

  @Override
  public Set<Entry<String, String>> entrySet() {
    var copy = new LinkedHashMap<String, String>(2 * size);
    forEach(copy::put);
    return Collections.unmodifiableMap(copy).entrySet();
  }

  private void append(String name, String value) {
    if (size == hashes.length) {
      hashes = Arrays.copyOf(hashes, 2 * hashes.length);
      texts = Arrays.copyOf(texts, 2 * texts.length);
    }
    hashes[size] = name.hashCode();
    texts[2 * size] = name;
    texts[2 * size + 1] = value;
    size++;
  }

  private int indexOf(Object name) {
    int hash = name.hashCode();
    for (int i = 0; i < size; i++) {
      if (hashes[i] == hash && texts[2 * i].equals(name)) {
        return i;
      }
    }
    return -1;
  }
}
