package io.keelmq.broker.archive;

import java.io.ByteArrayOutputStream;

/** The upload of a test's store, which gets all bytes at the end. */
public final class BufferedUpload implements ObjectStore.Upload {
  public interface Target {
    void store(byte[] content) throws ArchiveException;
  }

  private final ByteArrayOutputStream content = new ByteArrayOutputStream();
  private final Target target;

  public BufferedUpload(Target target) {
    this.target = target;
  }

  @Override
  public void write(byte[] bytes) {
    content.writeBytes(bytes);
  }

  @Override
  public void finish() throws ArchiveException {
    target.store(content.toByteArray());
  }

  @Override
  public void close() {}
}
