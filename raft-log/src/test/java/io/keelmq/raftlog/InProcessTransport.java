package io.keelmq.raftlog;

import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.InvokeContext;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.RequestVoteRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.TimeoutNowRequestProcessor;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.SPI;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

/**
 * Passes requests between JRaft's nodes in this JVM, because the broker's transport is in another
 * module. JRaft finds it through its service file, so it is public.
 */
@SPI(priority = 1)
public final class InProcessTransport implements RaftRpcFactory {

  @Override
  public RpcClient createRpcClient(ConfigHelper<RpcClient> helper) {
    return new Client();
  }

  @Override
  public RpcServer createRpcServer(Endpoint address, ConfigHelper<RpcServer> helper) {
    throw new UnsupportedOperationException("a request goes straight to its node");
  }

  @Override
  public void registerProtobufSerializer(String type, Object... args) {}

  /** With a pipeline, JRaft needs a connection for each request. */
  @Override
  public boolean isReplicatorPipelineEnabled() {
    return false;
  }

  private static final class Client implements RpcClient {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();

    @Override
    public void invokeAsync(
        Endpoint to, Object request, InvokeContext context, InvokeCallback done, long millis) {
      thread.execute(() -> handle(request, new Caller(done)));
    }

    private void handle(Object request, Caller caller) {
      if (request instanceof AppendEntriesRequest entries) {
        new AppendEntriesRequestProcessor(thread).handleRequest(caller, entries);
      } else if (request instanceof RequestVoteRequest vote) {
        new RequestVoteRequestProcessor(thread).handleRequest(caller, vote);
      } else {
        new TimeoutNowRequestProcessor(thread).handleRequest(caller, (TimeoutNowRequest) request);
      }
    }

    @Override
    public Object invokeSync(Endpoint to, Object ping, InvokeContext context, long millis) {
      throw new UnsupportedOperationException("JRaft pings only a peer without a connection");
    }

    @Override
    public boolean init(RpcOptions options) {
      return true;
    }

    @Override
    public boolean checkConnection(Endpoint to) {
      return true;
    }

    @Override
    public boolean checkConnection(Endpoint to, boolean createIfAbsent) {
      return true;
    }

    @Override
    public void closeConnection(Endpoint to) {}

    @Override
    public void registerConnectEventListener(ReplicatorGroup replicators) {}

    @Override
    public void shutdown() {
      thread.shutdown();
    }
  }

  private record Caller(InvokeCallback done) implements RpcContext {
    @Override
    public void sendResponse(Object response) {
      try {
        done.executor().execute(() -> done.complete(response, null));
      } catch (RejectedExecutionException e) {
        // The caller's node has stopped.
      }
    }

    @Override
    public Connection getConnection() {
      throw new UnsupportedOperationException("there is no connection");
    }

    @Override
    public String getRemoteAddress() {
      return "this process";
    }
  }
}
