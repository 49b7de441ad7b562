package io.keelmq.client.migrate.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.definitions.Plan;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.ScriptedSdk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Cases that the real servers of {@code MigrationTest} do not have. JSON has single quotes. */
class MigrationPlanTest {
  private static final String OPEN = "'readQueueNums':2,'writeQueueNums':2,'perm':6";

  private final ScriptedSdk sdk = new ScriptedSdk();
  private final Map<String, String> here = new HashMap<>();
  private final List<Plan.Row> conflicts = new ArrayList<>();
  private List<Path> aclFiles = List.of();
  private Set<String> only = Set.of();

  @BeforeEach
  void startWithEmptyBrokers() {
    onBoth(21, "{}");
    onBoth(201, "{}");
  }

  @Test
  void comparesSettingsByTheirMeaning() throws IOException {
    String common =
        "messageDelayLevel=1s 60s\ntransactionCheckInterval=60000\ntimerMaxDelaySec=259200\nenableLmq=true\nmaxMessageSize=8388608\n";
    sdk.answer("a", 26, common + "transactionCheckMax=3");
    sdk.answer("b", 26, common + "transactionCheckMax=4");
    here.putAll(Map.of("remoting.delay.levels", "1s 1m", "transaction.check.interval", "30s"));

    assertFindings(
        "SETTING transactionCheckInterval=60000 set transaction.check.interval=60000ms (it is 30s)",
        "BROKERS_DIFFER transactionCheckMax [3, 4], for transaction.check.max",
        "UNSUPPORTED enableLmq=true .*",
        "LIMIT maxMessageSize=8388608 .*");
    here.put("remoting.delay.levels", "1s 5s");
    assertFindings("SETTING messageDelayLevel=1s 60s .*", ">> 4 >>");
    onBoth(26, "messageDelayLevel=" + "1s ".repeat(19));
    assertFindings("SETTING .*", "UNREADABLE messageDelayLevel messages above level 18 .*");
  }

  @Test
  void aTopicGetsAllQueuesAndTheLongestRetentionUnlessItIsCompacted() throws IOException {
    sdk.answer("a", 26, "fileReservedTime=48");
    sdk.answer("b", 26, "fileReservedTime=96");
    onBoth(
        21,
        "{'topicConfigTable':{'TBW102':{@},'main':{@},'orders':{@,'attributes':{'message.type':'FIFO'}},'table':{@,'attributes':{'cleanup.policy':'COMPACTION'}},'wide':{@,'readQueueNums':600}}}"
            .replace("@", OPEN));

    assertDefinitions(
        "{'topic':'orders','type':'fifo','queues':4,'retention':'96h'}",
        "{'topic':'table','type':'mixed','queues':4,'retention':'forever'}");
    assertFindings(
        "UNSUPPORTED topic table compaction",
        "LIMIT topic wide it is left out.*",
        "ORDERED topic orders",
        "RETENTION fileReservedTime=96",
        "NO_RETENTION topic table .*");
    only = Set.of("orders");
    assertEquals(1, plan().definitions().size());
    only = Set.of("odrers");
    assertThrows(NoSuchElementException.class, this::plan);
  }

  @Test
  void reportsWhatItMayNotSeeAndThenSetsNoRetention() throws IOException {
    sdk.answer("a", 21, "{'topicConfigTable':{'shut':{" + OPEN + ",'perm':2}}}");
    sdk.refuse("a", 26, 16, "no right");
    conflicts.add(new Plan.Row("conflict", "topic", "shut", "it has 8 queues"));

    assertFindings(
        "NOT_EXAMINED settings .*no right",
        "CONFLICT topic shut it has 8 queues",
        "PERMISSION topic shut .*",
        "UNREADABLE topic shut .*",
        "NO_RETENTION topic shut .*");
  }

  @Test
  void usersAndRightsAreNotExaminedUnlessTheBrokerIsKnownToHaveNone() throws IOException {
    sdk.refuse("a", 3005, 1, "An system error occurred, please try again later.");
    sdk.refuse("a", 3010, 1, "The authorizationMetadataProvider is not configured.");
    sdk.answer("a", 26, "brokerName=a");
    assertFindings();

    sdk.answer("a", 26, "authenticationMetadataProvider=Local");
    assertFindings("NOT_EXAMINED users .*system error.*");

    sdk.refuse("a", 26, 16, "no right");
    assertFindings("NOT_EXAMINED rights .*", "NOT_EXAMINED settings .*", "NOT_EXAMINED users .*");

    sdk.answer("a", 26, "brokerName=a");
    sdk.refuse("a", 3005, 16, "no right");
    assertFindings("NOT_EXAMINED users .*no right");
  }

  @Test
  void aGroupKeepsItsPauseAndItsRetriesWithinTheLimits() throws IOException {
    onBoth(
        201,
        "{'subscriptionGroupTable':{'g':{'consumeEnable':false,'retryMaxTimes':2147483647,'groupRetryPolicy':{'type':'EXPONENTIAL','exponentialRetryPolicy':{'initial':500,'multiplier':4,'max':5000}}}}}");

    assertDefinitions(
        "{'group':'g','kind':'lease','fifo':false,'max_attempts':1000,'retry_delays':['1 s','2 s','5 s'],'paused':true}");
    assertFindings(
        "LIMIT group g its retry delays .*", "LIMIT group g retryMaxTimes.*", "PAUSED group g");
  }

  @Test
  void definesLiteTopicsAndSaysThatTheyBeginEmpty() throws IOException {
    onBoth(
        21,
        "{'topicConfigTable':{'t':{"
            + OPEN
            + ",'attributes':{'message.type':'LITE','lite.topic.expiration':'90'}}}}");
    onBoth(
        201,
        "{'subscriptionGroupTable':{'g':{'consumeEnable':true,'retryMaxTimes':2,'attributes':{'lite.bind.topic':'t','lite.sub.model':'Exclusive','lite.sub.reset.offset.exclusive':'true','lite.sub.client.quota':'9','lite.sub.client.max.event.cnt':'10'}}}}");

    assertDefinitions(
        "{'topic':'t','type':'lite','retention':'forever','lite_expiry':'90m'}",
        "{'group':'g','kind':'lease','fifo':true,'max_attempts':3,'lite_parent':'t','lite_mode':'exclusive','lite_rewind':'takeover','lite_quota':9}");
    assertFindings(
        "NO_EQUIVALENT group g lite.sub.client.max.event.cnt=10",
        "UNREADABLE topic t .*begin empty here",
        "NO_RETENTION .*");
  }

  @Test
  void reportsHowClientsUseAGroup() throws IOException {
    here.put("remoting.vip.port", "off");
    sdk.answer(
        "a",
        201,
        "{'subscriptionGroupTable':{'g':{'consumeEnable':true,'retryMaxTimes':16}},'forbiddenTable':{'g':{'t':4,'u':0}}}");
    sdk.answer(
        "a",
        203,
        "{'messageModel':'BROADCASTING','connectionSet':[{'language':'JAVA','version':313}],'subscriptionTable':{'t':{'topic':'t','classFilterMode':true}}}");
    sdk.answer(
        "a",
        328,
        "{'data':{'p':[{'language':'DOTNET','version':1},{'language':'JAVA','version':315}]}}");
    sdk.answer(
        "a", 402, "{'messageRequestModeMap':{'t':{'g':{'mode':'POP'},'h':{'mode':'PULL'}}}}");

    assertFindings(
        "SETTING group g set remoting.vip.port=on .*",
        "UNSUPPORTED group g a filter class on topic t",
        "PERMISSION group g it may not read topic t",
        "OWN_OFFSETS group g it broadcasts.*",
        "POP_MODE group g topic t",
        "UNTESTED_CLIENT producer group p DOTNET");
  }

  @Test
  void examinesTheNewestMessages() throws IOException {
    sdk.answer("a", 21, "{'topicConfigTable':{'t':{" + OPEN + "}}}");
    sdk.answer(
        "a",
        202,
        "{'offsetTable':{{'brokerName':'a','queueId':0,'topic':'t'}:{'minOffset':0,'maxOffset':2,'lastUpdateTimestamp':1}}}");
    sdk.queue.add(
        Optional.of(
            Map.of(
                "INNER_MULTI_DISPATCH",
                "%LMQ%x",
                "__SHARDINGKEY",
                "k".repeat(64),
                "REPLY_TO_CLIENT",
                "c")));
    sdk.queue.add(Optional.empty());

    assertFindings(
        "UNSUPPORTED topic t messages for light queues",
        "LIMIT topic t a message group.*",
        "UNREADABLE topic t a message is damaged.*",
        "ORDERED topic t",
        "REQUESTS topic t",
        "NO_RETENTION .*");
  }

  @Test
  void definesOnlyUsersOnWhomAllBrokersAgreeWithTheirDenialsFirst() throws IOException {
    String users =
        "[{'username':'ann','password':'one','userStatus':'disable'},{'username':'bob','password':'two','userType':'?'}]";
    sdk.answer("a", 3005, users.replace("?", "Super"));
    sdk.answer("b", 3005, users.replace("?", "Normal"));
    onBoth(
        3010,
        "[{'subject':'User:ann','policies':[{'entries':[{'resource':'Topic:*','actions':['All'],'decision':'Allow','sourceIps':['10.0.0.0/8']},{'resource':'Topic:pay','actions':['Sub'],'decision':'Deny'}]}]}]");

    assertDefinitions(
        "{'user':'ann','type':'normal','status':'disabled','secret':'one'}",
        "{'rule':'Topic:pay','user':'ann','actions':['Sub'],'from':[],'decision':'deny'}",
        "{'rule':'Topic:*','user':'ann','actions':['All'],'from':['10.0.0.0/8'],'decision':'allow'}",
        "{'rule':'Topic:main_REPLY_TOPIC','user':'ann','actions':['Pub'],'from':[],'decision':'allow'}");
    assertFindings(
        "USERS_MISSING user bob it is not the same on all brokers",
        "IMPLIED_RIGHTS Pub on Topic:main_REPLY_TOPIC",
        "DENIALS user ann");
  }

  @Test
  void aPlainAccountMayReplyTraceAndCreateTopicsBySending() throws IOException {
    onBoth(26, "autoCreateTopicEnable=true\ntraceTopicEnable=true");
    here.put("remoting.create.topics", "on");
    aclFiles = List.of(Path.of("plain_acl.yml"));
    sdk.yaml.put(
        "accounts",
        List.of(Map.of("accessKey", "app", "secretKey", "one", "topicPerms", List.of("t=PUB"))));

    assertDefinitions(
        "{'topic':'RMQ_SYS_TRACE_TOPIC','retention':'forever'}",
        "{'user':'app','type':'normal','status':'enabled','secret':'one'}",
        "{'rule':'Topic:RMQ_SYS_TRACE_TOPIC','user':'app','actions':['Pub'],'from':[],'decision':'allow'}",
        "{'rule':'Topic:main_REPLY_TOPIC','user':'app','actions':['Pub'],'from':[],'decision':'allow'}",
        "{'rule':'Topic:t','user':'app','actions':['Pub','Create'],'from':[],'decision':'allow'}");
    assertFindings(
        "FEWER_RIGHTS the accounts of plain_acl.yml .*",
        "IMPLIED_RIGHTS Create .*",
        "IMPLIED_RIGHTS Pub on Topic:RMQ_SYS_TRACE_TOPIC",
        "IMPLIED_RIGHTS Pub on Topic:main_REPLY_TOPIC",
        "TRACES .*",
        "NO_RETENTION .*");
  }

  @Test
  void aUserMayDoEverythingIfRocketmqChecksOnlyItsSecret() throws IOException {
    onBoth(26, "authenticationEnabled=true\nauthorizationEnabled=false");
    onBoth(3005, "[{'username':'ann','password':'one'}]");

    assertDefinitions(
        "{'user':'ann','type':'normal','status':'enabled','secret':'one'}",
        "{'rule':'*','user':'ann','actions':['All'],'from':[],'decision':'allow'}");
  }

  @Test
  void aStaticTopicIsUnreadable() throws IOException {
    sdk.answer(
        "a", 21, "{'topicConfigTable':{'t':{" + OPEN + "}},'topicQueueMappingDetailMap':{'t':{}}}");

    assertFindings("UNREADABLE topic t it is a static topic", "NO_RETENTION .*");
  }

  @Test
  void readsAFileOfAccountsOnlyIfItIsNamed() throws IOException {
    onBoth(26, "aclEnable=true");
    sdk.yaml.put(
        "accounts",
        List.of(
            Map.of(
                "accessKey",
                "root",
                "secretKey",
                12345678,
                "admin",
                true,
                "whiteRemoteAddress",
                "10.*.*.*")));
    assertFindings("USERS_MISSING aclEnable=true");
    assertDefinitions();

    aclFiles = List.of(Path.of("plain_acl.yml"));
    assertFindings("ADDRESS_LIST user root 10.*.*.*");
    assertDefinitions("{'user':'root','type':'super','status':'enabled','secret':'12345678'}");

    sdk.yaml.put("accounts", "root");
    assertEquals(
        "plain_acl.yml: accounts: expected a list",
        assertThrows(IOException.class, this::plan).getMessage());
  }

  @Test
  void theManualExplainsEachDifference() throws IOException {
    String page = Files.readString(Path.of("../../docs/import-plan.md"));

    for (Difference each : Difference.values()) {
      assertTrue(
          page.contains(
              "| `%s` | %s |".formatted(each, each.level().name().toLowerCase(Locale.ROOT))),
          each::name);
    }
  }

  private void onBoth(int request, String body) {
    sdk.answer("a", request, body);
    sdk.answer("b", request, body);
  }

  private void assertFindings(String... expected) throws IOException {
    assertLinesMatch(
        Stream.of(expected),
        plan().findings().stream()
            .map(
                each -> (each.difference() + " " + each.subject() + " " + each.details()).strip()));
  }

  private void assertDefinitions(String... expected) throws IOException {
    assertEquals(
        List.of(expected),
        plan().definitions().stream().map(line -> line.replace('"', '\'')).toList());
  }

  private MigrationPlan plan() throws IOException {
    var target =
        new Target() {
          @Override
          public List<Map<String, String>> settings() {
            return List.of(here);
          }

          @Override
          public List<Plan.Row> conflicts(List<String> lines) {
            return conflicts;
          }
        };
    return MigrationPlan.make(new Rocketmq(sdk, List.of("names")), target, only, aclFiles);
  }
}
