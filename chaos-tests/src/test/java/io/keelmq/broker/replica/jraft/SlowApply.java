package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.StateMachine;
import io.keelmq.broker.app.BrokerMain;
import io.keelmq.local.Waiting;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.apache.commons.lang3.reflect.FieldUtils;

/** A planted fault: the main class of a broker whose apply thread pauses at each entry. */
public final class SlowApply {

  public static final String PAUSE_MICROS = "keelmq.test.apply.pause.micros";

  private SlowApply() {}

  public static void main(String[] arguments) throws InterruptedException {
    // An exception on this thread must not go unnoticed, so it ends the broker.
    var planter = new Thread(SlowApply::plant);
    planter.setUncaughtExceptionHandler((thread, failure) -> Runtime.getRuntime().halt(1));
    planter.setDaemon(true);
    planter.start();
    BrokerMain.main(arguments);
  }

  private static void plant() {
    Waiting.until(Duration.ofHours(1), () -> !NodeManager.getInstance().getAllNodes().isEmpty());
    Node node = NodeManager.getInstance().getAllNodes().get(0);
    Waiting.until(Duration.ofHours(1), () -> node.getLeaderId() != null);
    StateMachine slow =
        intercept(
            StateMachine.class,
            node.getOptions().getFsm(),
            "onApply",
            arguments -> arguments[0] = pausing((Iterator) arguments[0]));
    try {
      FieldUtils.writeField(FieldUtils.readField(node, "fsmCaller", true), "fsm", slow, true);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Iterator pausing(Iterator entries) {
    long nanos = TimeUnit.MICROSECONDS.toNanos(Long.getLong(PAUSE_MICROS));
    return intercept(Iterator.class, entries, "next", arguments -> LockSupport.parkNanos(nanos));
  }

  private static <T> T intercept(Class<T> port, T real, String name, Consumer<Object[]> before) {
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (proxy, method, arguments) -> {
              if (method.getName().equals(name)) {
                before.accept(arguments);
              }
              return method.invoke(real, arguments);
            }));
  }
}
