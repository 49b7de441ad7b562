<?xml version="1.0" encoding="UTF-8"?>
<!-- Applications that choose other versions of the client's libraries. ApplicationsTest builds and runs them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>applications</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <modules>
    <module>grpc</module>
    <module>junit</module>
    <module>rocketmq-sdk</module>
    <module>spring-boot-3</module>
    <module>spring-boot-4</module>
  </modules>
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <build>
    <sourceDirectory>../sources</sourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <includes><include>example/Hello.java</include><include>example/${main}.java</include></includes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <configuration>
          <executable>${java.home}/bin/java</executable>
          <outputFile>${project.basedir}/output.txt</outputFile>
          <!-- The test judges the output, and shows it. -->
          <successCodes><successCode>0</successCode><successCode>1</successCode></successCodes>
          <arguments>
            <argument>-XX:TieredStopAtLevel=1</argument>
            <!-- As docs/local-development.md says. -->
            <argument>--enable-native-access=ALL-UNNAMED</argument>
            <argument>--sun-misc-unsafe-memory-access=allow</argument>
            <argument>-Duser.home=${project.basedir}</argument>
            <argument>-cp</argument>
            <classpath/>
            <argument>example.${main}</argument>
            <argument>${endpoints}</argument>
            <argument>${project.artifactId}</argument>
          </arguments>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
