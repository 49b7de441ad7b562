package io.keelmq.access;

import com.google.common.net.InetAddresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The IP addresses that have the same first bits. Immutable. */
record AddressRange(InetAddress first, int bits) {

  private static final Pattern FORM = Pattern.compile("([0-9a-fA-F:.]{2,45})(?:/(\\d{1,3}))?");

  /** Never looks up a name. Throws IllegalArgumentException. */
  static AddressRange parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (parts.matches() && InetAddresses.isInetAddress(parts.group(1))) {
      InetAddress first = InetAddresses.forString(parts.group(1));
      int most = first.getAddress().length * Byte.SIZE;
      int bits = parts.group(2) == null ? most : Integer.parseInt(parts.group(2));
      if (bits <= most) {
        return new AddressRange(first, bits);
      }
    }
    throw new IllegalArgumentException(
        "source address \"%.64s\": expected an IP address, or a range such as 10.0.0.0/8"
            .formatted(text));
  }

  boolean contains(InetAddress address) {
    byte[] own = first.getAddress();
    byte[] other = address.getAddress();
    return own.length == other.length
        && new BigInteger(1, own).xor(new BigInteger(1, other)).bitLength()
            <= own.length * Byte.SIZE - bits;
  }
}
