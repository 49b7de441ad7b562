import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.rocketmq.proxy.config.Configuration;
import org.apache.rocketmq.proxy.config.ConfigurationManager;
import org.apache.rocketmq.proxy.grpc.interceptor.ContextInterceptor;
import org.apache.rocketmq.proxy.grpc.interceptor.GlobalExceptionInterceptor;
import org.apache.rocketmq.proxy.grpc.interceptor.HeaderInterceptor;
import org.apache.rocketmq.proxy.grpc.v2.GrpcMessagingApplication;
import org.apache.rocketmq.proxy.processor.DefaultMessagingProcessor;

/** Starts a proxy of RocketMQ 5 in cluster mode in this process. It listens only on 127.0.0.1. */
final class SeparateProxy {
  private SeparateProxy() {}

  /** Returns its address. The proxy's own main program would listen on all addresses. */
  static String start(String nameServer, Path folder) throws Exception {
    String settings =
        """
        {"namesrvAddr": "%s", "localServeAddr": "%s", "useEndpointPortFromRequest": true}
        """
            .formatted(nameServer, Servers.LOOPBACK);
    Path file = Files.writeString(folder.resolve("proxy.json"), settings);
    System.setProperty(Configuration.CONFIG_PATH_PROPERTY, file.toString());
    ConfigurationManager.initEnv();
    ConfigurationManager.initConfig();
    var processor = DefaultMessagingProcessor.createForClusterMode();
    var service = GrpcMessagingApplication.create(processor);
    processor.start();
    service.start();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(Servers.LOOPBACK, 0))
            .addService(service)
            .intercept(new GlobalExceptionInterceptor())
            .intercept(new ContextInterceptor())
            .intercept(new HeaderInterceptor())
            .build()
            .start();
    return Servers.LOOPBACK + ":" + server.getPort();
  }
}
