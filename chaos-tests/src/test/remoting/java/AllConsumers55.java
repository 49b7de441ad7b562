import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;

/** {@link AllConsumers} and a POP consumer, which needs client 5.5. */
final class AllConsumers55 {

  /** What a killed broker or a restart leaves open comes again after this time. */
  private static final long INVISIBLE_MILLIS = 10_000;

  private AllConsumers55() {}

  public static void main(String[] args) {
    Faults.run(
        args,
        program -> {
          // The mode holds for all topics of the group.
          Popping.switchToPop(
              new Scenario(args[0], "pop", program.name("normal")), program.name("pop"));
          var all = new AllConsumers(program);
          all.start();
          System.out.println("reader\tpop");
          AllConsumers.repeat("pop", () -> all.live(popping(all.reader("pop"))));
        });
  }

  private static DefaultMQPushConsumer popping(DefaultMQPushConsumer consumer) {
    consumer.setClientRebalance(false);
    consumer.setPopInvisibleTime(INVISIBLE_MILLIS);
    return consumer;
  }
}
