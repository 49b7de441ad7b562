package io.keelmq.broker.replica.archive;

import com.google.protobuf.ByteString;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.v1.Loss;
import io.keelmq.v1.ReadBodiesRequest;
import io.keelmq.v1.ReadBodiesResponse;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One search for the bodies of an object that is damaged or missing. It looks in this replica's
 * log, in the {@link Remains} of the object, and at the other members. Those look in their logs,
 * and in the store as they see it. For one thread; the methods block.
 */
final class Salvage {

  static final int MAX_BATCH_BODIES = 1_024;
  static final int MAX_BATCH_BYTES = 1 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(Salvage.class);

  /** Receives the rows of the object, by queue and offset. */
  interface Visitor {
    /**
     * @param bytes empty if they were found nowhere
     */
    void visit(LiveBodies.Body body, Optional<ByteBuffer> bytes) throws IOException;
  }

  private final Group group;
  private final ArchivedObject object;
  private final Remains remains;
  private final Set<String> unanswered = new TreeSet<>();
  private final Set<String> unreachable = new HashSet<>();
  private final List<LiveBodies.Body> batch = new ArrayList<>();
  private long batchBytes;

  private Salvage(Group group, ArchivedObject object, Remains remains) {
    this.group = group;
    this.object = object;
    this.remains = remains;
  }

  static Salvage of(Group group, ArchivedObject object) throws ArchiveException {
    var names = new LinkedHashSet<>(Remains.neighbours(group.store(), object));
    group.list().retired().forEach(retired -> names.add(retired.name()));
    return new Salvage(
        group, object, Remains.of(group.store(), group.access().reader, object, names));
  }

  /** This replica's answer to the search of another one. */
  static ReadBodiesResponse answer(ArchivedLog messages, ReadBodiesRequest request) throws Refused {
    long bytes =
        request.getBodiesList().stream().mapToLong(ReadBodiesRequest.Body::getStoredBytes).sum();
    if (request.getBodiesCount() > MAX_BATCH_BODIES
        || (request.getBodiesCount() > 1 && bytes > MAX_BATCH_BYTES)
        || request.getBodiesList().stream()
            .anyMatch(body ->
                body.getLogIndex() < 1 || body.getPosition() < 0 || body.getStoredBytes() < 1)) {
      throw new Refused(
          Refused.Reason.INVALID,
          "expected the addresses of at most %d bodies with %d bytes"
              .formatted(MAX_BATCH_BODIES, MAX_BATCH_BYTES));
    }
    var response = ReadBodiesResponse.newBuilder();
    for (ReadBodiesRequest.Body body : request.getBodiesList()) {
      int size = body.getStoredBytes();
      var run =
          new StoredRun(
              0,
              1,
              body.getLogIndex(),
              body.getPosition(),
              size,
              size,
              0,
              0,
              Optional.empty(),
              body.hasChecksum() ? OptionalInt.of(body.getChecksum()) : OptionalInt.empty());
      Optional<ByteBuffer> found = messages.local(run);
      if (found.isEmpty() && messages.access.isPresent() && !response.getIsStoreUnavailable()) {
        try {
          found = Optional.of(messages.await(run));
        } catch (IOException e) {
          response.setIsStoreUnavailable(
              e instanceof ArchiveException known
                  && known.kind() == ArchiveException.Kind.UNAVAILABLE);
        }
      }
      response.addBodies(found.map(ByteString::copyFrom).orElse(ByteString.EMPTY));
    }
    return response.build();
  }

  void visit(Visitor visitor) throws IOException {
    batch.clear();
    batchBytes = 0;
    group
        .bodies()
        .visit(
            object.getFromIndex(),
            object.getToIndex(),
            body -> {
              if (batch.size() == MAX_BATCH_BODIES
                  || batchBytes + body.run().storedBytes() > MAX_BATCH_BYTES) {
                flush(visitor);
              }
              batch.add(body);
              batchBytes += body.run().storedBytes();
            });
    flush(visitor);
  }

  /** The messages that were found nowhere. */
  Loss loss(int maxRanges) throws IOException {
    var lost = new LostMessages(group.state(), maxRanges);
    visit((body, bytes) -> {
      if (bytes.isEmpty()) {
        lost.add(body);
      }
    });
    return lost.loss().toBuilder().addAllUnanswered(unanswered).build();
  }

  /** The members that may have a body which this search has not found. */
  Set<String> unanswered() {
    return unanswered;
  }

  private void flush(Visitor visitor) throws IOException {
    var found = new HashMap<StoredRun, ByteBuffer>();
    for (LiveBodies.Body body : batch) {
      StoredRun run = body.run();
      Optional<ByteBuffer> here = group.messages().local(run);
      (here.isPresent() ? here : remains.body(run)).ifPresent(bytes -> found.put(run, bytes));
    }
    for (ReplicaControl.Member other : group.others().others()) {
      List<StoredRun> wanted =
          batch.stream().map(LiveBodies.Body::run).filter(run -> !found.containsKey(run)).toList();
      if (!wanted.isEmpty() && !unreachable.contains(other.node())) {
        ask(other, wanted, found);
      }
    }
    for (LiveBodies.Body body : batch) {
      visitor.visit(body, Optional.ofNullable(found.get(body.run())));
    }
    batch.clear();
    batchBytes = 0;
  }

  private void ask(
      ReplicaControl.Member other, List<StoredRun> wanted, Map<StoredRun, ByteBuffer> found) {
    var request = ReadBodiesRequest.newBuilder();
    for (StoredRun run : wanted) {
      var body =
          request
              .addBodiesBuilder()
              .setLogIndex(run.logIndex())
              .setPosition(run.position())
              .setStoredBytes(run.storedBytes());
      run.checksum().ifPresent(body::setChecksum);
    }
    ReadBodiesResponse response;
    try {
      response = group.others().peers().bodies(other, request.build()).join();
    } catch (CompletionException e) {
      LOG.debug("{} sends no bodies for a repair: {}", other.node(), e.toString());
      unreachable.add(other.node());
      unanswered.add(other.node());
      return;
    }
    if (response.getIsStoreUnavailable()) {
      unanswered.add(other.node());
    }
    for (int i = 0; i < response.getBodiesCount(); i++) {
      ByteBuffer bytes = ByteBuffer.wrap(response.getBodies(i).toByteArray());
      if (ArchivedLog.matches(wanted.get(i), bytes)) {
        found.put(wanted.get(i), bytes);
      }
    }
  }
}
