<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.keelmq</groupId>
    <artifactId>keelmq</artifactId>
    <version>1.1.0</version>
  </parent>
  <artifactId>keelmq-raft-log</artifactId>
  <name>KeelMQ raft-log</name>
  <description>The commit log: segments on disk, and the log storage that JRaft writes through.</description>

  <properties>
    <!-- The crash tests run the same loops for seconds, so the second compiler halves their time. -->
    <test.compiler>-XX:+TieredCompilation</test.compiler>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.alipay.sofa</groupId><artifactId>jraft-core</artifactId>
    </dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-test-support</artifactId><scope>test</scope></dependency>
  </dependencies>

</project>
