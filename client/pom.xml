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
  <artifactId>keelmq-client</artifactId>
  <name>KeelMQ client</name>
  <description>The Java client.</description>

  <properties>
    <jmh.skip>false</jmh.skip>
    <maven.javadoc.skip>false</maven.javadoc.skip>
    <!-- The oldest that is tested. The program in docs/java-client.md uses a recent one. -->
    <opentelemetry.version>1.44.1</opentelemetry.version>
    <!-- Most of these tests wait for timeouts. -->
    <test.forks>2</test.forks>
  </properties>

  <dependencies>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-proto</artifactId></dependency>
    <!-- The newest, for an application that chooses none: an older one could break its other libraries. -->
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <!-- Only to compile OpenTelemetryTracing. An application that uses it has its own version. -->
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-api</artifactId><version>${opentelemetry.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk</artifactId><version>${opentelemetry.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-server</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-test-support</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The tests of the command line use the fakes too. -->
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution><id>fakes</id><goals><goal>test-jar</goal></goals><configuration><skip>false</skip></configuration></execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <configuration>
              <!-- The other packages are internal. -->
              <sourceFileIncludes>
                <sourceFileInclude>io/keelmq/client/*.java</sourceFileInclude>
                <sourceFileInclude>io/keelmq/client/otel/*.java</sourceFileInclude>
              </sourceFileIncludes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- scripts/check: programs compiled with an earlier client still run and compile. -->
    <profile>
      <id>checks</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <!-- japicmp compares jars only. -->
                <id>api</id>
                <phase>process-classes</phase>
                <goals><goal>jar</goal></goals>
                <configuration>
                  <classifier>api</classifier>
                  <includes><include>io/keelmq/client/*.class</include></includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp-maven-plugin</artifactId>
            <version>1.1.0</version>
            <executions>
              <execution>
                <id>api</id>
                <phase>process-classes</phase>
                <goals><goal>cmp</goal></goals>
                <configuration>
                  <oldVersion>
                    <file><path>${project.basedir}/src/test/resources/golden/client-api.jar</path></file>
                  </oldVersion>
                  <newVersion>
                    <file><path>${project.build.directory}/${project.build.finalName}-api.jar</path></file>
                  </newVersion>
                  <parameter>
                    <onlyModified>true</onlyModified>
                    <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
                    <breakBuildOnSourceIncompatibleModifications>true</breakBuildOnSourceIncompatibleModifications>
                  </parameter>
                  <skipHtmlReport>true</skipHtmlReport>
                  <skipMarkdownReport>true</skipMarkdownReport>
                  <skipXmlReport>true</skipXmlReport>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

</project>
