package io.keelmq.broker.state.model;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The CRC32C of the records of a run. With it, a reader needs no other byte of their entry. */
public final class RunChecksum {

  /** As in a CRC, the highest bit of a polynomial is its coefficient of x^0. */
  private static final int GENERATOR = 0x82f63b78;

  private static final int X_TO_THE_8 = Integer.MIN_VALUE >>> Byte.SIZE;

  /** Element i is the factor by which 2^i following bytes change a CRC. */
  private static final int[] FACTORS = new int[Integer.SIZE - 1];

  static {
    FACTORS[0] = X_TO_THE_8;
    for (int i = 1; i < FACTORS.length; i++) {
      FACTORS[i] = multiply(FACTORS[i - 1], FACTORS[i - 1]);
    }
  }

  private RunChecksum() {}

  /** The position of the buffer does not change. */
  public static int of(ByteBuffer records) {
    var crc = new CRC32C();
    crc.update(records.duplicate());
    return (int) crc.getValue();
  }

  /**
   * The checksum of two adjacent runs, without their bytes. A CRC is linear: crc(AB) = crc(A) x^n +
   * crc(B) modulo the generator, where B has n bits.
   */
  static int joined(int first, int second, int secondBytes) {
    int shifted = first;
    for (int rest = secondBytes; rest != 0; rest &= rest - 1) {
      shifted = multiply(shifted, FACTORS[Integer.numberOfTrailingZeros(rest)]);
    }
    return shifted ^ second;
  }

  /** Horner's rule, from the coefficient of x^31 down. */
  private static int multiply(int left, int right) {
    int product = 0;
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      int timesX = (product >>> 1) ^ ((product & 1) * GENERATOR);
      product = timesX ^ (((left >>> bit) & 1) * right);
    }
    return product;
  }
}
