package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.BindNamespace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Keeps the clients of a namespace with the topic that they use. A client with the namespace {@code
 * ns} uses {@code ns%orders} if that exists, and otherwise falls back to {@code orders}. So the
 * creation or deletion of {@code ns%orders} would move it to another topic.
 *
 * <p>The first group therefore has two kinds of rows for {@code orders}. One says that the
 * namespace is bound to it, which forbids the creation. The other says that the namespace's own
 * topic was deleted, which forbids the fallback. They end with {@code orders}, or when an operator
 * releases the namespace. Stateless.
 */
public final class NamespaceBindings {

  /** The rows of each kind that one topic can have. */
  static final int MAX_NAMESPACES = 1_000;

  private static final char BOUND = 'b';
  private static final char DELETED = 'd';

  /** A namespace, and the topic to which its clients can fall back. */
  private record Fallback(String namespace, Topic topic) {
    String ownTopic() {
      return namespace + "%" + topic.name();
    }

    byte[] key(char kind) {
      return Keys.namespaces(topic.id(), kind).text(namespace).done();
    }

    boolean has(TableReads tables, char kind) {
      return tables.get(Table.CATALOG, key(kind)).isPresent();
    }

    List<TableReads.Row> allOfTopic(TableReads tables, char kind) {
      byte[] prefix = Keys.namespaces(topic.id(), kind).done();
      return tables.range(Table.CATALOG, prefix, Keys.after(prefix), MAX_NAMESPACES);
    }

    String release() {
      return "keelmq topic release " + topic.name() + " --namespace " + namespace;
    }
  }

  private NamespaceBindings() {}

  public static boolean isBound(TableReads tables, String topic, String namespace) {
    return Topics.find(tables, topic)
        .filter(found -> new Fallback(namespace, found).has(tables, BOUND))
        .isPresent();
  }

  public static Outcome apply(Tables tables, LogEntryInfo entry, BindNamespace command) {
    if (command.getNamespace().isEmpty()
        || !Names.isTopic(command.getTopic())
        || !Names.isTopic(command.getNamespace() + "%" + command.getTopic())) {
      return Outcome.rejected(
          Rejection.INVALID, "expected a namespace and a topic that together form a topic's name");
    }
    Optional<Topic> topic = Topics.find(tables, command.getTopic());
    if (topic.isEmpty()) {
      return Topics.notFound(command.getTopic());
    }
    var fallback = new Fallback(command.getNamespace(), topic.get());
    if (command.getBound()) {
      return bind(tables, entry, fallback);
    }
    tables.delete(Table.CATALOG, fallback.key(BOUND));
    tables.delete(Table.CATALOG, fallback.key(DELETED));
    return Outcome.of(new Reply.Done());
  }

  /** The rejection if a new topic of this name would take clients away from another topic. */
  static Optional<Outcome> checkNew(TableReads tables, String name) {
    return fallbacksOf(tables, name).stream()
        .filter(fallback -> fallback.has(tables, BOUND))
        .findFirst()
        .map(bound ->
            Outcome.rejected(
                Rejection.NAMESPACE_BOUND,
                ("clients with the namespace %s use topic %s, and would leave their"
                        + " messages there for %s: stop their producers, let their consumers catch"
                        + " up and stop them, then run `%s`")
                    .formatted(bound.namespace(), bound.topic().name(), name, bound.release())));
  }

  /** Keeps the clients of a deleted topic away from the topic without their namespace. */
  static void deleted(Tables tables, LogEntryInfo entry, String name) {
    if (!FeatureLevels.allows(tables, Feature.NAMESPACE_BINDINGS)) {
      return;
    }
    for (Fallback fallback : fallbacksOf(tables, name).stream().limit(1).toList()) {
      List<TableReads.Row> earlier = fallback.allOfTopic(tables, DELETED);
      if (earlier.size() == MAX_NAMESPACES) {
        earlier.stream()
            .min(Comparator.comparingLong(row -> new RowReader(row.value()).int64()))
            .ifPresent(oldest -> tables.delete(Table.CATALOG, oldest.key()));
      }
      tables.put(Table.CATALOG, fallback.key(DELETED), Rows.int64(entry.index()));
    }
  }

  private static Outcome bind(Tables tables, LogEntryInfo entry, Fallback fallback) {
    if (fallback.has(tables, BOUND)) {
      return Outcome.of(new Reply.Done());
    }
    if (Topics.find(tables, fallback.ownTopic()).isPresent()) {
      return Outcome.rejected(
          Rejection.TOPIC_EXISTS, "topic " + fallback.ownTopic() + " has just been created");
    }
    if (fallback.has(tables, DELETED)) {
      return Outcome.rejected(
          Rejection.TOPIC_NOT_FOUND,
          "topic %s was deleted: create it again, or let its clients use %s with `%s`"
              .formatted(fallback.ownTopic(), fallback.topic().name(), fallback.release()));
    }
    if (fallback.allOfTopic(tables, BOUND).size() == MAX_NAMESPACES) {
      return Outcome.rejected(
          Rejection.LIMIT_REACHED,
          ("topic %s has clients of %s namespaces: release one with `keelmq topic release`, or"
                  + " set namespaces=ignore")
              .formatted(fallback.topic().name(), MAX_NAMESPACES));
    }
    tables.put(Table.CATALOG, fallback.key(BOUND), Rows.int64(entry.index()));
    return Outcome.of(new Reply.Done());
  }

  /** Both a namespace and a topic's name may contain the separator. */
  private static List<Fallback> fallbacksOf(TableReads tables, String name) {
    var found = new ArrayList<Fallback>();
    for (int at = name.indexOf('%'); at > 0; at = name.indexOf('%', at + 1)) {
      String namespace = name.substring(0, at);
      Topics.find(tables, name.substring(at + 1))
          .ifPresent(topic -> found.add(new Fallback(namespace, topic)));
    }
    return found;
  }
}
