import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * Shows each request of a client to a scenario, and then signs it.
 *
 * @param watcher gets the code and the fields. It may delay the request, or throw to make it fail
 */
record Watching(BiConsumer<Integer, Map<String, String>> watcher) implements RPCHook {

  static final int GET_OFFSET = 14;
  static final int GET_END_OFFSET = 30;
  static final int HEARTBEAT = 34;

  @Override
  public void doBeforeRequest(String address, RemotingCommand request) {
    request.makeCustomHeaderToNet();
    watcher.accept(request.getCode(), Objects.requireNonNullElse(request.getExtFields(), Map.of()));
    RPCHook signature = Scenario.signature();
    if (signature != null) {
      signature.doBeforeRequest(address, request);
    }
  }

  @Override
  public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {}
}
