import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.apache.rocketmq.tools.command.MQAdminStartup;

/** Runs commands of {@code mqadmin} in this JVM, one at a time, and checks what they print. */
final class Mqadmin {

  /** The tool's timeouts of 3 to 5 s are fixed. Codes 2 and 14 ask a client to try again. */
  private static final Pattern TOO_SLOW =
      Pattern.compile(
          "Remoting(Timeout|Connect|TooMuchRequest)Exception|Exception: .*timeout|CODE: (2|14) ");

  private static final Pattern BODY_FILE = Pattern.compile("Message Body Path: +(\\S+)");

  private final String nameServers;

  Mqadmin(String nameServers) throws IOException {
    this.nameServers = nameServers;
    Path home = Path.of(System.getProperty("user.home"));
    Path conf = Files.createDirectories(home.resolve("conf"));
    Files.writeString(conf.resolve("logback_tools.xml"), "<configuration/>");
    System.setProperty("rocketmq.home.dir", home.toString());
  }

  /** The library of the tool, as programs use it. It is started, and ends with the scenario. */
  static DefaultMQAdminExt library(Scenario scenario) throws Exception {
    var admin =
        scenario.configured(new DefaultMQAdminExt(Scenario.signature(), Scenario.TIMEOUT_MILLIS));
    admin.setInstanceName(scenario.name() + "-admin");
    admin.start();
    Scenario.bePatientInLookups(admin);
    return admin;
  }

  /** Runs a change, which must succeed at its first attempt that is in time. */
  void change(String command, String expected) throws Exception {
    String output = inTime(command);
    Scenario.check(shows(output, expected), mismatch(command, expected, output));
  }

  void refused(String command, String reason) throws Exception {
    String output = inTime(command);
    Scenario.check(
        hasStackTrace(output) && output.contains(reason), mismatch(command, reason, output));
  }

  /** Repeats a query until its output has the pattern, and no exception. Returns the match. */
  Matcher query(String command, String expected) throws Exception {
    var output = new StringBuilder();
    try {
      Scenario.await(
          command,
          () -> shows(output.replace(0, output.length(), run(command)).toString(), expected));
    } catch (AssertionError e) {
      throw new AssertionError(mismatch(command, expected, output.toString()), e);
    }
    Matcher match = pattern(expected).matcher(output);
    match.find();
    return match;
  }

  /** The output of one run, errors included. A body that the tool has saved follows it. */
  String run(String command) throws Exception {
    forgetCommands();
    var bytes = new ByteArrayOutputStream();
    PrintStream out = System.out;
    PrintStream err = System.err;
    try (var both = new PrintStream(bytes, true, StandardCharsets.UTF_8)) {
      System.setOut(both);
      System.setErr(both);
      MQAdminStartup.main((command + " -n " + nameServers).split(" ", -1));
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
    String output = bytes.toString(StandardCharsets.UTF_8);
    Matcher saved = BODY_FILE.matcher(output);
    if (saved.find()) {
      output += "\nBODY: " + Files.readString(Path.of(saved.group(1)));
      Files.delete(Path.of(saved.group(1)));
    }
    err.println("$ mqadmin " + command + "\n" + output);
    return output;
  }

  static boolean shows(String output, String expected) {
    return !hasStackTrace(output) && pattern(expected).matcher(output).find();
  }

  static boolean hasStackTrace(String output) {
    return output.contains("\n\tat ");
  }

  /** The output of the first run that has no timeout. */
  String inTime(String command) throws Exception {
    var output = new StringBuilder();
    Scenario.await(
        "an answer to " + command,
        () -> !TOO_SLOW.matcher(output.replace(0, output.length(), run(command))).find());
    return output.toString();
  }

  /** A space stands for any white space. */
  private static Pattern pattern(String expected) {
    return Pattern.compile(expected.replace(" ", "\\s+"), Pattern.MULTILINE | Pattern.DOTALL);
  }

  private static String mismatch(String command, String expected, String output) {
    return "mqadmin %s: expected %s, found %s".formatted(command, expected, output);
  }

  /** Some commands keep their closed client, so each run needs new ones. */
  private static void forgetCommands() throws IllegalAccessException {
    for (Field field : MQAdminStartup.class.getDeclaredFields()) {
      if (field.getType() == List.class) {
        field.setAccessible(true);
        ((List<?>) field.get(null)).clear();
      }
    }
  }
}
