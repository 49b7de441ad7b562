package io.keelmq.bench.stress;

import io.keelmq.bench.load.Fill;
import io.keelmq.client.KeelException;
import io.keelmq.client.Reader;
import io.keelmq.local.Waiting;
import java.time.Duration;

/** A reader that repeatedly reads a backlog from start to end. */
final class CatchUpRead implements Load {

  private static final String TOPIC = "backlog";
  private static final int QUEUES = 4;
  private static final int BODY_BYTES = 256;
  private static final int IN_FLIGHT = 4_096;
  private static final Duration FILL_DEADLINE = Duration.ofMinutes(5);
  private static final Duration POLL = Duration.ofMillis(200);

  private final LoadContext stage;
  private final Thread thread = new Thread(this::run, "catch-up-read");
  private volatile boolean ending;

  CatchUpRead(LoadContext stage) {
    this.stage = stage;
  }

  @Override
  public void prepare() {
    stage.createTopic(TOPIC, QUEUES, 0);
    new Fill(TOPIC, new byte[BODY_BYTES], IN_FLIGHT, FILL_DEADLINE)
        .send(stage.client(), stage.backlog());
  }

  @Override
  public void start() {
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    ending = true;
    LoadContext.join(thread, Duration.ofMinutes(1));
  }

  private void run() {
    while (!ending) {
      try (Reader reader = stage.client().reader(TOPIC).open()) {
        while (!ending && !reader.atEnd()) {
          stage.tally().count("messages read of the backlog", reader.poll(POLL).size());
        }
      } catch (KeelException e) {
        stage.tally().failed(e);
        Waiting.pause(LoadContext.AFTER_REFUSAL);
      }
    }
  }
}
