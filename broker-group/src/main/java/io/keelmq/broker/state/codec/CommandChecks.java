package io.keelmq.broker.state.codec;

import com.google.protobuf.Message;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.LiteStart;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogOffsets;
import io.keelmq.v1.log.PutTopic;
import io.keelmq.v1.log.RaiseFeatureLevel;
import io.keelmq.v1.log.SettleLeases;
import io.keelmq.v1.log.Trim;
import java.util.List;
import java.util.Set;

/**
 * Finds what this version does not understand in the header of an entry. A value or a field that a
 * newer version added may change what a command does. Stateless.
 */
final class CommandChecks {

  private CommandChecks() {}

  /**
   * Checks the values that no feature level of this version gives a meaning. The state machine
   * checks all others.
   *
   * @throws IllegalArgumentException if the command has such a value
   */
  static void requireKnownValues(LogCommand command) {
    switch (command.getCommandCase()) {
      case COMMAND_NOT_SET -> throw new IllegalArgumentException("a command without content");
      case SEND_MESSAGES ->
          require(
              command.getSendMessages().hasProducer() || command.getSendMessages().hasClientId(),
              "a send without a way to recognize repeats");
      case PUT_TOPIC -> {
        PutTopic put = command.getPutTopic();
        if (!put.getAlter() || put.getTypeValue() != 0) {
          TopicType.ofCode(put.getTypeValue());
        }
        Deduplication.ofCode(put.getDeduplicationValue());
      }
      case PLACE_TOPIC -> {
        TopicType.ofCode(command.getPlaceTopic().getTypeValue());
        Deduplication.ofCode(command.getPlaceTopic().getDeduplicationValue());
      }
      case PUT_CONSUMER_GROUP ->
          ConsumptionKind.ofCode(command.getPutConsumerGroup().getKindValue());
      case CONVERT_CONSUMER_GROUP ->
          ConsumptionKind.ofCode(command.getConvertConsumerGroup().getTo().getKindValue());
      case INHERIT_SUBSCRIPTION ->
          ConsumptionKind.ofCode(command.getInheritSubscription().getKindValue());
      case UPDATE_FILTERS -> FilterText.allOf(command.getUpdateFilters().getJoinedList());
      case SET_MEMBER_FILTERS -> FilterText.allOf(command.getSetMemberFilters().getFiltersList());
      case SUBSCRIBE_NAMES -> {
        LiteStart start = command.getSubscribeNames().getStart();
        require(
            start.getKind() != LiteStart.Kind.UNRECOGNIZED,
            "a start of kind " + start.getKindValue());
      }
      case GRANT_LEASES -> command.getGrantLeases().getGrantsList().forEach(CommandChecks::check);
      case SETTLE_LEASES ->
          command.getSettleLeases().getSettlementsList().forEach(CommandChecks::check);
      case FINISH_DEAD_LETTERS ->
          command
              .getFinishDeadLetters()
              .getLettersList()
              .forEach(letters -> check(letters.getOffsets()));
      case TRIM_QUEUES -> {
        for (Trim trim : command.getTrimQueues().getTrimsList()) {
          require(
              trim.getReasonCase() != Trim.ReasonCase.REASON_NOT_SET, "a trim without a reason");
        }
      }
      case GIVE_UP_BODIES ->
          command
              .getGiveUpBodies()
              .getBodiesList()
              .forEach(
                  body -> require(body.hasRun() || body.hasHeld(), "a lost body without a row"));
      case GUARDED -> checkGuarded(command.getGuarded().getChange());
      case RAISE_FEATURE_LEVEL -> {
        int level = command.getRaiseFeatureLevel().getLevel();
        require(level > LevelRange.FIRST, "invalid feature level " + level);
      }
      default -> {}
    }
  }

  /**
   * Searches a message and all messages in it, by reflection.
   *
   * @throws IllegalArgumentException if one of them has a field that this version does not know
   */
  static void requireKnownFields(Message message) {
    // Later additions belong to later levels. The rise to such a level must stay readable, so that
    // the replica can report that level.
    if (message instanceof RaiseFeatureLevel raise && raise.getLevel() > LevelRange.NEWEST) {
      return;
    }
    Set<Integer> unknown = message.getUnknownFields().asMap().keySet();
    if (!unknown.isEmpty()) {
      throw new IllegalArgumentException(
          "%s has fields %s that this version does not know"
              .formatted(message.getDescriptorForType().getName(), unknown));
    }
    for (Object field : message.getAllFields().values()) {
      for (Object value : field instanceof List<?> repeated ? repeated : List.of(field)) {
        if (value instanceof Message inner) {
          requireKnownFields(inner);
        }
      }
    }
  }

  private static void checkGuarded(LogCommand change) {
    switch (change.getCommandCase()) {
      case PUT_TOPIC,
          PLACE_TOPIC,
          DELETE_TOPIC,
          DELETE_CONSUMER_GROUP,
          END_SUBSCRIPTION,
          SEEK_OFFSETS,
          FINISH_DEAD_LETTERS,
          WITHDRAW_MESSAGE,
          TRIM_QUEUES ->
          requireKnownValues(change);
      default -> throw new IllegalArgumentException("a guard around " + change.getCommandCase());
    }
  }

  private static void check(GrantLeases.Grant grant) {
    grant.getCandidatesList().forEach(candidates -> check(candidates.getOffsets()));
    grant.getWaitsList().forEach(waits -> check(waits.getOffsets()));
    check(grant.getDone());
  }

  private static void check(SettleLeases.Settlement settlement) {
    SettleLeases.Kind kind = settlement.getKind();
    if (kind == SettleLeases.Kind.KIND_UNSPECIFIED || kind == SettleLeases.Kind.UNRECOGNIZED) {
      throw new IllegalArgumentException("a settlement of kind " + settlement.getKindValue());
    }
    check(settlement.getOffsets());
  }

  private static void check(LogOffsets offsets) {
    try {
      OffsetSet.of(offsets);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("invalid offsets: " + e.getMessage(), e);
    }
  }

  private static void require(boolean isKnown, String otherwise) {
    if (!isKnown) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
