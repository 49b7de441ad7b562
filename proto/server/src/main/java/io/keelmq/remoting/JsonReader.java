package io.keelmq.remoting;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Reads the dialect of {@link RemotingJson} from UTF-8, in one pass. Bad input throws a {@link
 * RemotingException}. For one thread.
 */
final class JsonReader {

  static final int MAX_DEPTH = 16;

  /** Bounds the memory of the result: a value takes much more of it than its text does. */
  static final int MAX_VALUES = 100_000;

  private static final int MAX_WORD_BYTES = 32;

  /** The properties of a send have escapes. */
  private static final int USUAL_ESCAPED_CHARS = 96;

  private final byte[] bytes;
  private final int maxValues;
  private int at;
  private int depth;
  private int values;

  JsonReader(byte[] bytes) {
    this(bytes, MAX_VALUES);
  }

  JsonReader(byte[] bytes, int maxValues) {
    this.bytes = bytes;
    this.maxValues = maxValues;
  }

  RemotingJson object() {
    var json = new RemotingJson();
    Class<?> keyType = null;
    for (boolean more = open('{', '}'); more; more = next('}')) {
      Object key = value().orElseThrow(() -> expected("a key"));
      // A hash table stays fast under colliding keys only if it can compare them.
      if (keyType != null && keyType != key.getClass()) {
        throw expected("keys of one kind");
      }
      keyType = key.getClass();
      expect(':');
      value().ifPresent(value -> put(json, key, value));
    }
    return json;
  }

  /** Reads the beginning of an object or a list. Returns false if it is empty, and has ended. */
  boolean open(char opening, char closing) {
    expect(opening);
    if (take(closing)) {
      return false;
    }
    if (++depth > MAX_DEPTH) {
      throw expected("at most " + MAX_DEPTH + " levels");
    }
    return true;
  }

  /** Reads what follows an element. Returns false at the end of its object or list. */
  boolean next(char closing) {
    if (take(',')) {
      return true;
    }
    expect(closing);
    depth--;
    return false;
  }

  /** Reads a key that is a text, and its colon. */
  String name() {
    String name = text();
    expect(':');
    return name;
  }

  boolean isAt(char wanted) {
    if (at < bytes.length && bytes[at] <= ' ') {
      skipSpaces();
    }
    return at < bytes.length && bytes[at] == wanted;
  }

  /** Empty for {@code null}. */
  Optional<Object> value() {
    if (++values > maxValues) {
      throw expected("at most " + maxValues + " values");
    }
    if (isAt('"')) {
      return Optional.of(text());
    }
    if (isAt('{')) {
      return Optional.of(object());
    }
    if (isAt('[')) {
      return Optional.of(list());
    }
    String word = word();
    return switch (word) {
      case "null" -> Optional.empty();
      case "true" -> Optional.of(true);
      case "false" -> Optional.of(false);
      default -> Optional.of(number(word));
    };
  }

  int smallNumber() {
    boolean negative = take('-');
    int from = at;
    long number = 0;
    while (at < bytes.length
        && bytes[at] >= '0'
        && bytes[at] <= '9'
        && number <= Integer.MAX_VALUE) {
      number = 10 * number + (bytes[at++] - '0');
    }
    number = negative ? -number : number;
    if (at == from || number != (int) number || (at < bytes.length && isInWord(bytes[at]))) {
      throw expected("a number of 32 bits");
    }
    return (int) number;
  }

  void end() {
    skipSpaces();
    if (at < bytes.length) {
      throw expected("the end");
    }
  }

  private void put(RemotingJson json, Object key, Object value) {
    switch (key) {
      case String name -> json.put(name, value);
      case Long number -> json.put(number, value);
      case RemotingJson queue -> json.put(MessageQueue.of(queue), value);
      case null, default -> throw expected("a text, a whole number or a queue as the key");
    }
  }

  private List<Object> list() {
    var list = new ArrayList<Object>();
    for (boolean more = open('[', ']'); more; more = next(']')) {
      value().ifPresent(list::add);
    }
    return list;
  }

  String text() {
    expect('"');
    String part = plainPart();
    if (bytes[at++] == '"') {
      return part;
    }
    var text = new StringBuilder(USUAL_ESCAPED_CHARS).append(part);
    do {
      text.append(escaped()).append(plainPart());
    } while (bytes[at++] != '"');
    return text.toString();
  }

  /** Reads up to the next quote or backslash. Neither occurs inside a character of UTF-8. */
  private String plainPart() {
    int from = at;
    for (int i = from; i < bytes.length; i++) {
      if (bytes[i] == '"' || bytes[i] == '\\') {
        at = i;
        return RecentTexts.decode(bytes, from, i);
      }
    }
    throw expected("a text with a closing quote");
  }

  private char escaped() {
    char letter = (char) nextByte();
    return switch (letter) {
      case '"', '\\', '/' -> letter;
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'u' -> (char) (hexDigit() << 12 | hexDigit() << 8 | hexDigit() << 4 | hexDigit());
      default -> throw expected("an escape sequence");
    };
  }

  private int hexDigit() {
    int digit = nextByte();
    if (!HexFormat.isHexDigit(digit)) {
      throw expected("a hexadecimal digit");
    }
    return HexFormat.fromHexDigit(digit);
  }

  private int nextByte() {
    if (at == bytes.length) {
      throw expected("more text");
    }
    return bytes[at++] & 0xff;
  }

  /** Reads a value without quotes. */
  private String word() {
    skipSpaces();
    int from = at;
    while (at < bytes.length && at - from < MAX_WORD_BYTES && isInWord(bytes[at])) {
      at++;
    }
    return new String(bytes, from, at - from, ISO_8859_1);
  }

  private static boolean isInWord(byte b) {
    return Character.isLetterOrDigit(b) || b == '-' || b == '+' || b == '.';
  }

  private Number number(String word) {
    try {
      if (word.indexOf('.') < 0 && word.indexOf('e') < 0 && word.indexOf('E') < 0) {
        return Long.parseLong(word);
      }
      return Double.parseDouble(word);
    } catch (NumberFormatException e) {
      throw expected("a value");
    }
  }

  private void expect(char wanted) {
    if (!take(wanted)) {
      throw expected(String.valueOf(wanted));
    }
  }

  private boolean take(char wanted) {
    boolean found = isAt(wanted);
    if (found) {
      at++;
    }
    return found;
  }

  private void skipSpaces() {
    while (at < bytes.length
        && (bytes[at] == ' ' || bytes[at] == '\n' || bytes[at] == '\r' || bytes[at] == '\t')) {
      at++;
    }
  }

  private RemotingException expected(String what) {
    return new RemotingException(
        ResponseCode.SYSTEM_ERROR, "malformed JSON at byte " + at + ": expected " + what);
  }
}
