package io.keelmq.client.migrate.plan;

import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.TopicConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;

/**
 * The result of {@code keelmq import rocketmq --plan}.
 *
 * @param brokers the names of RocketMQ's brokers, sorted
 * @param findings in the order of {@link Difference}
 * @param definitions the lines of a definitions file, which may have secrets
 */
public record MigrationPlan(
    List<String> brokers, List<Finding> findings, List<String> definitions) {
  /**
   * @param only the topics to move; empty for all
   * @param aclFiles in the format of {@code plain_acl.yml}
   * @throws NoSuchElementException if RocketMQ lacks one of the topics
   */
  public static MigrationPlan make(
      Rocketmq source, Target target, Set<String> only, List<Path> aclFiles) throws IOException {
    var draft = new Draft();
    List<SourceBroker> brokers = survey(source, only, draft);
    Map<String, List<SourceBroker>> topics = SourceBroker.having(brokers, SourceBroker::topics);
    for (String topic : only) {
      if (!topics.containsKey(topic)) {
        throw new NoSuchElementException("RocketMQ has no topic " + topic);
      }
    }
    List<Map<String, String>> here = target.settings();
    if (here.isEmpty()) {
      throw new IOException("no broker of KeelMQ answers, so the settings cannot be compared");
    }
    new SettingChecks(brokers, here, draft).run();
    new TopicLines(draft).define(brokers);
    SourceBroker.having(brokers, SourceBroker::groups).forEach(new GroupLines(draft)::define);
    new UserLines(source, here, draft).define(brokers, aclFiles);
    new ClientChecks(source, here, draft).run(brokers);
    new MessageSamples(source, draft).run(brokers);
    if (!draft.lines().isEmpty()) {
      target
          .conflicts(draft.lines())
          .forEach(row ->
              draft.report(Difference.CONFLICT, row.kind() + " " + row.name(), row.details()));
    }
    return new MigrationPlan(
        brokers.stream().map(SourceBroker::name).toList(), draft.findings(), draft.lines());
  }

  private static List<SourceBroker> survey(Rocketmq source, Set<String> only, Draft draft)
      throws IOException {
    var brokers = new ArrayList<SourceBroker>();
    var allSettings = new TreeMap<String, Map<String, String>>();
    for (String name : source.brokers()) {
      Map<String, TopicConfig> topics = source.topics(name);
      boolean hasProxies = topics.containsKey(Rocketmq.HEARTBEATS);
      topics.keySet().removeIf(topic -> !source.isWanted(topic, only));
      Map<String, String> settings =
          draft.examine("settings", () -> source.settings(name)).orElse(Map.of());
      allSettings.put(name, settings);
      brokers.add(new SourceBroker(name, settings, topics, source.groups(name), hasProxies));
    }
    source
        .doubtsAboutBrokers(allSettings)
        .forEach(doubt -> draft.report(Difference.NAME_SERVERS, doubt, ""));
    return brokers;
  }
}
