package io.keelmq.broker.operate.console;

import io.keelmq.fuzz.Fuzz;
import io.keelmq.v1.FindMessagesRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The JSON of requests to the console. */
class ArgumentsFuzzTest {

  @Test
  void readsOrRefusesARequest() {
    Fuzz.of(
            """
            {"topic": "orders", "request": {"topic": "orders", "queue": 1, "max": 20}}\
            """)
        .refusing(HttpRefusal.class)
        .text(json -> {
          Arguments arguments = Arguments.parse(json);
          return List.of(
              arguments.text("topic"), arguments.read("request", FindMessagesRequest.newBuilder()));
        });
  }
}
