<?xml version="1.0" encoding="UTF-8"?>
<!-- RocketMQ's starter for Spring Boot. scripts/tools fetches it. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.keelmq</groupId>
  <artifactId>remoting-spring</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <parent>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>3.3.5</version>
    <relativePath/>
  </parent>
  <dependencies>
    <dependency><groupId>org.apache.rocketmq</groupId><artifactId>rocketmq-spring-boot-starter</artifactId><version>2.3.6</version></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
    </plugins>
  </build>
</project>
