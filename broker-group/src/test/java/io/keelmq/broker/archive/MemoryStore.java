package io.keelmq.broker.archive;

import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A store that counts its reads, and can be down. For one thread. */
final class MemoryStore implements ObjectStore {
  final NavigableMap<String, byte[]> objects = new TreeMap<>();
  boolean isDown;
  int gets;
  long fetchedBytes;

  @Override
  public Upload upload(String name) {
    return new BufferedUpload(content -> objects.put(name, content));
  }

  @Override
  public long size(String name) throws ArchiveException {
    if (!objects.containsKey(name)) {
      throw ArchiveException.missing(name);
    }
    return objects.get(name).length;
  }

  @Override
  public byte[] get(String name, long position, int bytes) throws ArchiveException {
    gets++;
    if (isDown) {
      throw ArchiveException.unavailable("it is down");
    }
    if (!objects.containsKey(name)) {
      throw ArchiveException.missing(name);
    }
    if (position + bytes > objects.get(name).length) {
      throw ArchiveException.damaged(name, "it is too short");
    }
    fetchedBytes += bytes;
    return Arrays.copyOfRange(objects.get(name), (int) position, (int) position + bytes);
  }

  @Override
  public List<String> list(String folder, String after) {
    throw new UnsupportedOperationException("readers do not list");
  }

  @Override
  public void delete(String name) {
    objects.remove(name);
  }
}
