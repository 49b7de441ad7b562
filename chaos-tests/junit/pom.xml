<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.keelmq</groupId>
    <artifactId>keelmq</artifactId>
    <version>1.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>keelmq-junit</artifactId>
  <name>KeelMQ JUnit extension</name>
  <description>A real broker in the JVM of an application's tests.</description>

  <properties>
    <maven.javadoc.skip>false</maven.javadoc.skip>
  </properties>

  <dependencies>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-client</artifactId></dependency>
    <dependency>
      <groupId>io.keelmq</groupId><artifactId>keelmq-broker-group</artifactId>
      <!-- A broker in a test has no archive on S3, and the application may have its own version of this SDK. -->
      <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-nameserver</artifactId></dependency>
    <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId></dependency>
    <!--
      The parent's dependencyManagement does not reach an application, which would get the versions that JRaft and gRPC
      name. ApplicationsTest compares what an application gets with the jars of the distribution.
    -->
    <dependency><groupId>com.lmax</groupId><artifactId>disruptor</artifactId></dependency>
    <dependency><groupId>org.jctools</groupId><artifactId>jctools-core</artifactId></dependency>
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId></dependency>
    <!-- Applications bring their own version. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
  </dependencies>

</project>
