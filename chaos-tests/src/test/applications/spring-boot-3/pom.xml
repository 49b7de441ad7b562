<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>example</groupId><artifactId>applications</artifactId><version>1</version></parent>
  <artifactId>spring-boot-3</artifactId>
  <properties>
    <main>SpringHello</main>
    <!-- Spring Boot 3.3 runs on Java 25, but cannot scan classes that were compiled for it. -->
    <maven.compiler.release>21</maven.compiler.release>
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>3.3.5</version>
        <type>pom</type><scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.25.5</version></dependency>
    <dependency><groupId>io.keelmq</groupId><artifactId>keelmq-client</artifactId><version>${keelmq.version}</version></dependency>
  </dependencies>
</project>
