package io.keelmq.broker.archive;

import java.util.regex.Pattern;

/** The names that every store accepts. None of them leads outside {@code archive.url}. */
final class ObjectNames {
  /** The end of the name under which a store lists an upload that is not finished. */
  static final String UNFINISHED = ".part";

  private static final Pattern NAME = Pattern.compile("[\\w-][\\w.-]*(/[\\w-][\\w.-]*)*");

  private ObjectNames() {}

  static boolean isValid(String name) {
    return NAME.matcher(name).matches();
  }

  static String checked(String name) {
    if (!isValid(name)) {
      throw new IllegalArgumentException("\"" + name + "\" is not the name of an object");
    }
    return name;
  }
}
