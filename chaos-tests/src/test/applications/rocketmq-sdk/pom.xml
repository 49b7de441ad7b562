<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>example</groupId><artifactId>applications</artifactId><version>1</version></parent>
  <artifactId>rocketmq-sdk</artifactId>
  <properties><main>SdkHello</main></properties>
  <dependencies>
    <!-- First, so that its versions win. -->
    <dependency><groupId>org.apache.rocketmq</groupId><artifactId>rocketmq-client-java</artifactId><version>5.2.0</version></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-client</artifactId><version>${keelmq.version}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version></dependency>
  </dependencies>
</project>
