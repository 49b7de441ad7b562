package io.keelmq.raftlog;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.File;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dependencies of JRaft that are excluded, because they are vulnerable or not needed. */
class ClassPathTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bolt",
        "sofa-common-tools",
        "hessian",
        "netty",
        "guava",
        "asm",
        "jna",
        "jsr305",
        "jmh"
      })
  void excludesTheJar(String artifact) {
    boolean there =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(path -> new File(path).getName())
            .anyMatch(jar -> jar.matches(artifact + "(-.*)?\\.jar"));

    assertFalse(there, artifact);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "com.alipay.remoting.rpc.RpcClient",
        "com.caucho.hessian.io.SerializerFactory",
        "com.alipay.hessian.NameBlackListFilter",
        "com.google.common.collect.ImmutableList",
        "org.objectweb.asm.ClassReader",
        "com.sun.jna.Native",
        "javax.annotation.Nonnull",
        "org.openjdk.jmh.annotations.Benchmark"
      })
  void excludesTheClass(String name) {
    assertThrows(ClassNotFoundException.class, () -> Class.forName(name));
  }
}
