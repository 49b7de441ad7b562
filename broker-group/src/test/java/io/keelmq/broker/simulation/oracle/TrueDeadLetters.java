package io.keelmq.broker.simulation.oracle;

import io.keelmq.v1.DeadLetterReason;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Only a message that the application has failed becomes a dead letter, and each such message
 * becomes one. The application's listener succeeds with every other message.
 */
public final class TrueDeadLetters {

  /** What the listener does with a message. */
  public enum Fate {
    SUCCEEDS,
    FAILS(DeadLetterReason.DEAD_LETTER_REASON_FAILED),
    /** The broker learns of a POP consumer's death only when the lease expires. */
    KILLS(
        DeadLetterReason.DEAD_LETTER_REASON_CONSUMER_DIED,
        DeadLetterReason.DEAD_LETTER_REASON_NOT_ACKNOWLEDGED),
    /** It takes longer than its lease lasts. */
    OVERRUNS(DeadLetterReason.DEAD_LETTER_REASON_NOT_ACKNOWLEDGED);

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<DeadLetterReason> reasons;

    Fate(DeadLetterReason... reasons) {
      this.reasons = List.of(reasons);
    }
  }

  private final int maxAttempts;
  private final Map<Sent, Fate> fates = new LinkedHashMap<>();
  private final Map<Sent, Integer> calls = new HashMap<>();
  private final Set<Sent> succeeded = new HashSet<>();
  private final Map<Sent, DeadLetterReason> letters = new LinkedHashMap<>();

  public TrueDeadLetters(int maxAttempts) {
    this.maxAttempts = maxAttempts;
  }

  public void sent(Sent message, Fate fate) {
    fates.put(message, fate);
  }

  /** The listener begins with a message. */
  public Fate called(Sent message) {
    calls.merge(message, 1, Integer::sum);
    return fates.get(message);
  }

  public void succeeded(Sent message) {
    succeeded.add(message);
  }

  public void deadLetter(Sent message, DeadLetterReason reason) {
    letters.put(message, reason);
  }

  /** A dead letter that must not be one. */
  public Optional<String> wrongLetter() {
    return letters.entrySet().stream()
        .filter(letter -> !isDeserved(letter.getKey(), letter.getValue()))
        .findFirst()
        .map(letter ->
            "%s %s, and is a dead letter after %d calls of the listener: %s"
                .formatted(
                    letter.getKey(),
                    fates.get(letter.getKey()),
                    calls.getOrDefault(letter.getKey(), 0),
                    letter.getValue()));
  }

  /** A message of that fate that has not come to its end. */
  public Optional<String> open(Fate... among) {
    return fates.entrySet().stream()
        .filter(sent -> List.of(among).contains(sent.getValue()))
        .filter(sent -> !succeeded.contains(sent.getKey()) && !letters.containsKey(sent.getKey()))
        .findFirst()
        .map(sent ->
            "%s %s, and is neither done nor a dead letter"
                .formatted(sent.getKey(), sent.getValue()));
  }

  private boolean isDeserved(Sent message, DeadLetterReason reason) {
    return fates.get(message).reasons.contains(reason)
        && calls.getOrDefault(message, 0) >= maxAttempts;
  }
}
