package io.keelmq.broker.archive;

import java.util.Arrays;

/** Reads the extents of an object in ascending order, with few requests. For one thread. */
final class ObjectScan {
  private static final int REQUEST_BYTES = 2 << 20;

  private final ObjectStore store;
  private final ArchiveObject object;
  private byte[] window = {};
  private long windowPosition;

  ObjectScan(ObjectStore store, ArchiveObject object) {
    this.store = store;
    this.object = object;
  }

  /** The bytes of an extent, checked against its checksum. */
  byte[] read(Extent extent) throws ArchiveException {
    if (extent.end() > windowPosition + window.length) {
      long left = object.bytes() - object.footerBytes() - extent.position();
      int bytes = (int) Math.max(extent.bytes(), Math.min(REQUEST_BYTES, left));
      window = store.get(object.name(), extent.position(), bytes);
      windowPosition = extent.position();
    }
    int from = (int) (extent.position() - windowPosition);
    return extent.checked(object.name(), Arrays.copyOfRange(window, from, from + extent.bytes()));
  }
}
