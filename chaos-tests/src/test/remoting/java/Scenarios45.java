import java.util.HashMap;
import java.util.Map;

/** The scenarios of README.md that client 4.5 can run. */
final class Scenarios45 {

  private Scenarios45() {}

  public static void main(String[] args) throws InterruptedException {
    Scenario.runAll(args, all());
  }

  static Map<String, Scenario.Steps> all() {
    var all = new HashMap<>(Sending.ALL);
    all.putAll(Consuming.ALL);
    all.putAll(Failing.ALL);
    all.put("characters", Sending::unusualCharacters);
    all.put("denied", Consuming::denied);
    all.put("late", Consuming::late);
    return all;
  }
}
