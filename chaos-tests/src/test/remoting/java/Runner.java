import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The test that has started this program. README.md describes their lines. Thread-safe. */
final class Runner {

  /** These stay the streams of the process while {@code Mqadmin} redirects those of System. */
  static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);

  static final PrintStream ERR = System.err;

  private static final Map<String, CompletableFuture<Void>> OPEN = new ConcurrentHashMap<>();

  private Runner() {}

  static void start() {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    new Thread(() -> input.lines().forEach(scenario -> OPEN.remove(scenario).complete(null)))
        .start();
  }

  /** A scenario has one open request at a time. */
  static CompletableFuture<Void> ask(String scenario, String request) {
    var answer = new CompletableFuture<Void>();
    OPEN.put(scenario, answer);
    OUT.println("ASK " + scenario + " " + request);
    return answer;
  }
}
