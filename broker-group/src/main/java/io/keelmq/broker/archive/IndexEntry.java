package io.keelmq.broker.archive;

import io.keelmq.broker.state.model.BodyAddress;
import java.util.Comparator;

/** Says which chunk has the body at an address. */
record IndexEntry(BodyAddress address, int bytes, int chunk) {
  static final Comparator<BodyAddress> ADDRESS_ORDER =
      Comparator.comparingLong(BodyAddress::logIndex).thenComparingInt(BodyAddress::position);

  /** The longest body at an address comes first. It includes the shorter ones. */
  static final Comparator<IndexEntry> ORDER =
      Comparator.comparing(IndexEntry::address, ADDRESS_ORDER)
          .thenComparingInt(entry -> -entry.bytes())
          .thenComparingInt(IndexEntry::chunk);
}
