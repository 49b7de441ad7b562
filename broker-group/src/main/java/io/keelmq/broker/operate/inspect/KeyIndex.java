package io.keelmq.broker.operate.inspect;

import io.keelmq.broker.Replica;
import io.keelmq.broker.serve.read.MessageGroupHash;
import io.keelmq.broker.serve.read.RecordSource;
import io.keelmq.broker.serve.read.RunRecords;
import io.keelmq.broker.state.machine.ChangedRows;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The index of keys and message ids: a Bloom filter for each block of {@link #BLOCK_MESSAGES}
 * offsets of a queue. A search reads only the blocks whose filter matches, and those without one.
 * So the index may lag or be lost, and storing a message never waits for it.
 *
 * <p>Thread-safe, but {@link #advance} and {@link #sweep} are for one thread.
 */
final class KeyIndex {
  /** The number is the version of the format. */
  static final String FOLDER = "keys-1";

  static final int BLOCK_MESSAGES = 1_024;

  /** With an id and one key in each message, one block in 1,700 matches by chance. */
  private static final int FILTER_BITS = 32 * BLOCK_MESSAGES;

  private static final int BITS_PER_NAME = 8;
  private static final int BLOCKS_PER_FILE = 256;

  /** A file of filters; without the last number, the position of a queue. */
  private static final Pattern FILE = Pattern.compile("(\\d{1,18})-(\\d{1,4})(?:-(\\d{1,13}))?");

  /** A queue's position is stored at multiples of this, so a small queue needs no file for it. */
  private static final int BLOCKS_PER_POSITION = 16;

  /** A search must end in time, so it reads a larger block in steps instead of indexing it. */
  private static final long MAX_BYTES_IN_SEARCH = 64L << 20;

  record QueueId(long topicId, int queue) {
    private String fileName() {
      return topicId + "-" + queue;
    }
  }

  private final Replica replica;
  private final BlockFolder files;
  private final Map<QueueId, Long> nextBlocks = new HashMap<>();

  /** The topics that have changed and are not examined yet. */
  private final Deque<Long> topics = new ArrayDeque<>();

  /** The queues that have a block to index. They take turns. */
  private final Set<QueueId> round = new LinkedHashSet<>();

  private long changesPosition = ChangedRows.NOTHING_READ;

  KeyIndex(Replica replica, BlockFolder files) {
    this.replica = replica;
    this.files = files;
  }

  /**
   * False if no message of a complete block has this key or id.
   *
   * @param builder reads the block if its filter is missing
   */
  boolean mayContain(QueueId queue, long block, ByteBuffer name, Optional<RunRecords> builder) {
    Optional<BitSet> filter;
    try {
      filter = filter(queue, block, MAX_BYTES_IN_SEARCH, builder);
    } catch (RunRecords.NotReadable e) {
      // The search reads the block in steps.
      return true;
    }
    long hash = hash(name);
    return filter.isEmpty()
        || IntStream.range(0, BITS_PER_NAME).allMatch(i -> filter.get().get(bit(hash, i)));
  }

  /** Indexes at most one block. Returns false if there is nothing to do. */
  boolean advance() throws RunRecords.NotReadable {
    StateView state = replica.state();
    if (topics.isEmpty()) {
      findChangedTopics(state);
    }
    if (!topics.isEmpty()) {
      long topicId = topics.remove();
      state.topic(topicId).map(Topic::ownQueues).orElse(List.of()).stream()
          .map(number -> new QueueId(topicId, number))
          .filter(queue -> nextBlock(state, queue).isPresent())
          .forEach(round::add);
    }
    if (!round.isEmpty()) {
      QueueId queue = round.iterator().next();
      OptionalLong block = nextBlock(state, queue);
      round.remove(queue);
      if (block.isPresent()) {
        round.add(queue);
        if (!isArchived(state, queue, block.getAsLong())) {
          var records = new RunRecords(replica.log());
          filter(queue, block.getAsLong(), Long.MAX_VALUE, Optional.of(records));
        }
        reached(queue, block.getAsLong() + 1);
      }
    }
    return !topics.isEmpty() || !round.isEmpty();
  }

  /**
   * A new replica must not download the whole archive, and the later blocks must not wait for the
   * store. So only a search indexes a block with an archived run, which need not be its first.
   */
  private boolean isArchived(StateView state, QueueId queue, long block) {
    return runsOf(state, queue, block).stream()
        .anyMatch(run -> replica.log().isArchived(run.logIndex()));
  }

  private static List<StoredRun> runsOf(StateView state, QueueId queue, long block) {
    return RecordSource.runs(
        state,
        queue.topicId(),
        queue.queue(),
        OffsetSet.range(block * BLOCK_MESSAGES, BLOCK_MESSAGES));
  }

  private void findChangedTopics(StateView state) {
    long next = state.changes().position();
    state
        .changes()
        .subjectsAfter(changesPosition)
        .map(all ->
            all.stream().filter(each -> each.groupId() == 0).map(ChangedRows.Subject::topicId))
        .orElseGet(() -> state.topics().stream().map(Topic::id))
        .forEach(topics::add);
    changesPosition = next;
  }

  /** The first complete block that is not indexed, and not all in a hole. */
  private OptionalLong nextBlock(StateView state, QueueId queue) {
    StateRecords.QueueBounds bounds = state.bounds(queue.topicId(), queue.queue());
    if (bounds.endOffset() / BLOCK_MESSAGES >= BLOCKS_PER_POSITION) {
      nextBlocks.computeIfAbsent(queue, this::storedPosition);
    }
    long offset =
        Math.max(nextBlocks.getOrDefault(queue, 0L) * BLOCK_MESSAGES, bounds.firstOffset());
    long block = state.holes(queue.topicId(), queue.queue()).skip(offset) / BLOCK_MESSAGES;
    return block < bounds.endOffset() / BLOCK_MESSAGES
        ? OptionalLong.of(block)
        : OptionalLong.empty();
  }

  private long storedPosition(QueueId queue) {
    return files
        .read(queue.fileName(), 0)
        .map(bytes -> ByteBuffer.wrap(bytes).getLong())
        .orElse(0L);
  }

  private void reached(QueueId queue, long nextBlock) {
    nextBlocks.put(queue, nextBlock);
    if (nextBlock % BLOCKS_PER_POSITION == 0) {
      files.write(queue.fileName(), 0, ByteBuffer.allocate(Long.BYTES).putLong(nextBlock).array());
    }
  }

  /** Deletes the files of messages that are not retained. */
  void sweep() {
    StateView state = replica.state();
    nextBlocks.keySet().removeIf(queue -> state.topic(queue.topicId()).isEmpty());
    for (String name : files.names()) {
      Matcher parts = FILE.matcher(name);
      if (parts.matches()) {
        long topicId = Long.parseLong(parts.group(1));
        long endOffset =
            parts.group(3) == null
                ? Long.MAX_VALUE
                : (Long.parseLong(parts.group(3)) + 1) * BLOCKS_PER_FILE * BLOCK_MESSAGES;
        if (state.topic(topicId).isEmpty()
            || endOffset <= state.bounds(topicId, Integer.parseInt(parts.group(2))).firstOffset()) {
          files.delete(name);
        }
      }
    }
  }

  /** Empty if it is missing, and there is no builder or the block exceeds {@code maxBytes}. */
  private Optional<BitSet> filter(
      QueueId queue, long block, long maxBytes, Optional<RunRecords> builder)
      throws RunRecords.NotReadable {
    String file = queue.fileName() + "-" + block / BLOCKS_PER_FILE;
    long position = block % BLOCKS_PER_FILE * (BlockFolder.HEADER_BYTES + FILTER_BITS / 8);
    Optional<byte[]> stored = files.read(file, position);
    if (stored.isPresent() || builder.isEmpty()) {
      return stored.map(BitSet::valueOf);
    }
    List<StoredRun> runs = runsOf(replica.state(), queue, block);
    if (runs.stream().mapToLong(StoredRun::bytes).sum() > maxBytes) {
      return Optional.empty();
    }
    BitSet filter = build(runs, block * BLOCK_MESSAGES, builder.get());
    files.write(file, position, Arrays.copyOf(filter.toByteArray(), FILTER_BITS / 8));
    return Optional.of(filter);
  }

  private static BitSet build(List<StoredRun> runs, long firstOffset, RunRecords records)
      throws RunRecords.NotReadable {
    var filter = new BitSet(FILTER_BITS);
    Consumer<ByteBuffer> add =
        name -> {
          long hash = hash(name);
          for (int i = 0; i < BITS_PER_NAME; i++) {
            filter.set(bit(hash, i));
          }
        };
    for (StoredRun run : runs) {
      long from = Math.max(firstOffset, run.firstOffset());
      long to = Math.min(firstOffset + BLOCK_MESSAGES, RecordSource.endOf(run));
      records.seekNames(run, from);
      for (long offset = from; offset < to; offset++) {
        records.next().forEachName(add);
      }
    }
    return filter;
  }

  /** Ids differ in few characters, so the bits of the hash are mixed once more. */
  private static long hash(ByteBuffer name) {
    long hash = MessageGroupHash.of(name, 0, name.limit());
    hash = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
    return hash ^ (hash >>> 29);
  }

  private static int bit(long hash, int number) {
    return Math.floorMod(hash + number * ((hash >>> 32) | 1), FILTER_BITS);
  }
}
