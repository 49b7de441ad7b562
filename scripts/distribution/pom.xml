<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.keelmq</groupId>
    <artifactId>keelmq</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>keelmq-distribution</artifactId>
  <packaging>pom</packaging>
  <name>KeelMQ distribution</name>
  <description>Builds the archive that users install.</description>

  <dependencies>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-broker-group</artifactId></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-nameserver</artifactId></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-cli</artifactId></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-local</artifactId></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-bench</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Leaves target/keelmq/{bin,conf,lib}. -->
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly.xml</descriptor>
              </descriptors>
              <finalName>keelmq</finalName>
              <!-- Files keep their times, so that it shows what is older than its source. -->
              <outputTimestamp>x</outputTimestamp>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
          <!-- The same as target/keelmq-VERSION.tar.gz. -->
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors>
                <descriptor>src/archive.xml</descriptor>
              </descriptors>
              <finalName>keelmq-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>posix</tarLongFileMode>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

</project>
