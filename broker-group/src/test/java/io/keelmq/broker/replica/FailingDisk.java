package io.keelmq.broker.replica;

import io.keelmq.raftlog.disk.Disk;
import io.keelmq.raftlog.disk.DiskFile;
import io.keelmq.raftlog.disk.RealDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A disk that works until it is set to fail or stall every force, to fail links or reads, or to run
 * an action before a force.
 */
public final class FailingDisk implements Disk {

  private final Disk real = new RealDisk();
  private volatile boolean failing;
  private volatile Consumer<Path> beforeLock = file -> {};
  private volatile CountDownLatch stall = new CountDownLatch(0);
  private final AtomicReference<Runnable> beforeForce = new AtomicReference<>(() -> {});
  private final AtomicInteger linksLeft = new AtomicInteger(Integer.MAX_VALUE);
  private final AtomicInteger failingReads = new AtomicInteger();
  private volatile String failingFile = "";
  private final AtomicLong bytesRead = new AtomicLong();
  private final AtomicBoolean failsOnce = new AtomicBoolean();

  /** Fails the next force of a file, and no other. */
  public void failNextForce() {
    failsOnce.set(true);
  }

  public void failForces() {
    failing = true;
  }

  /** Fails the forces of files with this name; an empty name fails none. */
  void failForcesOf(String fileName) {
    failingFile = fileName;
  }

  /** Runs an action before the next force of a file, on the thread that forces. */
  public void beforeNextForce(Runnable action) {
    beforeForce.set(action);
  }

  public void beforeLocks(Consumer<Path> action) {
    beforeLock = action;
  }

  /** Blocks every force until {@link #endStall}. */
  public void stallForces() {
    stall = new CountDownLatch(1);
  }

  public void endStall() {
    stall.countDown();
  }

  /** Fails all links after the next {@code count}. */
  void failLinksAfter(int count) {
    linksLeft.set(count);
  }

  /** Fails the next {@code count} reads of segments. */
  void failReads(int count) {
    failingReads.set(count);
  }

  /** The bytes that reads have asked for. */
  public long bytesRead() {
    return bytesRead.get();
  }

  private void failRead() throws IOException {
    if (failingReads.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      throw new IOException("Too many open files");
    }
  }

  private void fail() throws IOException {
    if (failing) {
      throw new IOException("Input/output error");
    }
  }

  private void awaitStall() throws IOException {
    try {
      stall.await();
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void createFolder(Path folder) throws IOException {
    real.createFolder(folder);
  }

  @Override
  public List<Path> list(Path folder) throws IOException {
    return real.list(folder);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return new FailingFile(real.create(file), file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new FailingFile(real.open(file), file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    real.rename(from, to);
  }

  @Override
  public void link(Path existing, Path name) throws IOException {
    if (linksLeft.getAndDecrement() <= 0) {
      throw new IOException("Input/output error");
    }
    real.link(existing, name);
  }

  @Override
  public void delete(Path file) throws IOException {
    real.delete(file);
  }

  @Override
  public void forceDirectory(Path folder) throws IOException {
    fail();
    real.forceDirectory(folder);
  }

  @Override
  public Closeable lock(Path file) throws IOException {
    beforeLock.accept(file);
    return real.lock(file);
  }

  private final class FailingFile implements DiskFile {
    private final DiskFile file;
    private final String name;

    FailingFile(DiskFile file, Path path) {
      this.file = file;
      this.name = path.getFileName().toString();
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      failRead();
      bytesRead.addAndGet(target.remaining());
      return file.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      file.write(source, position);
    }

    @Override
    public void truncate(long size) throws IOException {
      file.truncate(size);
    }

    @Override
    public void force(boolean metadata) throws IOException {
      beforeForce.getAndSet(() -> {}).run();
      awaitStall();
      fail();
      if (name.equals(failingFile) || failsOnce.getAndSet(false)) {
        throw new IOException("Input/output error");
      }
      file.force(metadata);
    }

    @Override
    public ByteBuffer map() throws IOException {
      failRead();
      return file.map();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
