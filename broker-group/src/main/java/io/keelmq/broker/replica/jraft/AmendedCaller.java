package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RpcContext;
import java.util.function.UnaryOperator;

/** Changes or observes JRaft's answer on its way to the caller. Immutable. */
record AmendedCaller(RpcContext caller, UnaryOperator<Object> change) implements RpcContext {

  @Override
  public void sendResponse(Object response) {
    caller.sendResponse(change.apply(response));
  }

  @Override
  public Connection getConnection() {
    return caller.getConnection();
  }

  @Override
  public String getRemoteAddress() {
    return caller.getRemoteAddress();
  }
}
