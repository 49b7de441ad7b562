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
  <artifactId>keelmq-distribution</artifactId>
  <packaging>pom</packaging>
  <name>KeelMQ distribution</name>
  <description>Builds the tarball that users install.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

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
      <!-- The assembly only adds files, and the jars of an earlier version would stay on the class path. -->
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>other-versions</id>
            <phase>prepare-package</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}</directory>
                  <includes>
                    <include>keelmq-*.tar.gz</include>
                    <include>keelmq/lib/keelmq-*.jar</include>
                    <include>THIRD-PARTY.txt</include>
                  </includes>
                  <excludes>
                    <exclude>keelmq-${project.version}.tar.gz</exclude>
                    <exclude>keelmq/lib/keelmq-*-${project.version}.jar</exclude>
                  </excludes>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!--
        Writes the commit that the programs show, or an empty file. -Dbuild.commit=NAME sets it in a tree without git.
        Naming the git folder makes this work in a worktree and in a clone of another user, and ignores a repository around the tree.
      -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>commit</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target xmlns:if="ant:if">
                <available file="${project.basedir}/../../.git" property="has.git"/>
                <exec if:set="has.git" executable="git" outputproperty="build.commit" errorproperty="git.error" failifexecutionfails="false">
                  <arg value="--git-dir=${project.basedir}/../../.git"/>
                  <arg line="rev-parse --verify --quiet --short=8 HEAD"/>
                </exec>
                <!-- A property keeps its first value. -->
                <property name="build.commit" value=""/>
                <echo file="${project.build.directory}/keelmq.commit" message="${build.commit}${line.separator}"/>
              </target>
            </configuration>
          </execution>
          <!--
            Writes the pages for the tarball, whose programs are in bin/. A page can have a passage for a checkout
            between the comments "checkout" and "end", and one for the tarball inside a comment that begins with "tarball".
          -->
          <execution>
            <id>manual</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="manual" value="${project.build.directory}/manual"/>
                <delete dir="${manual}"/>
                <copy todir="${manual}" preservelastmodified="true">
                  <fileset dir="${project.basedir}/../.." excludes="**/target/**"
                           includes="README.md CONTRIBUTING.md SECURITY.md docs/** raft-log/FORMAT.md"/>
                </copy>
                <!-- The excluded pages are about the work in a checkout. -->
                <fileset id="pages" dir="${manual}" includes="**/*.md"
                         excludes="CONTRIBUTING.md docs/testing.md docs/benchmarks.md docs/benchmark-method.md"/>
                <replaceregexp flags="gs" encoding="UTF-8" match="&lt;!-- checkout --&gt;\R.*?&lt;!-- end --&gt;\R" replace="">
                  <fileset refid="pages"/>
                </replaceregexp>
                <replaceregexp flags="gs" encoding="UTF-8" match="&lt;!-- tarball\R(.*?)--&gt;\R" replace="\1">
                  <fileset refid="pages"/>
                </replaceregexp>
                <replaceregexp flags="g" encoding="UTF-8" replace="bin/\1"
                               match="\bscripts/(bench|broker|class-archive|cluster|demo|dev|keelmq|maven-install|nameserver|stress)\b">
                  <fileset refid="pages"/>
                </replaceregexp>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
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

  <profiles>
    <!-- Lists the libraries in target/THIRD-PARTY.txt, and fails if one has none of the licences below. -->
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
            <version>2.11.0</version>
            <executions>
              <execution>
                <id>libraries</id>
                <phase>prepare-package</phase>
                <goals><goal>add-third-party</goal></goals>
                <configuration>
                  <acceptPomPackaging>true</acceptPomPackaging>
                  <outputDirectory>${project.build.directory}</outputDirectory>
                  <includedScopes>compile,runtime</includedScopes>
                  <excludedGroups>io\.keelmq</excludedGroups>
                  <sortArtifactByName>true</sortArtifactByName>
                  <overrideUrl>${project.baseUri}src/licences.properties</overrideUrl>
                  <force>true</force>
                  <failOnMissing>true</failOnMissing>
                  <failOnBlacklist>true</failOnBlacklist>
                  <includedLicenses>Apache-2.0|BSD-2-Clause|BSD-3-Clause|CC0-1.0|MIT|MIT-0</includedLicenses>
                  <!-- The SPDX name of a licence, then its other names in the POMs of libraries. -->
                  <licenseMerges>
                    <licenseMerge>Apache-2.0|Apache 2.0|Apache License 2.0|Apache License, Version 2.0|The Apache License, Version 2.0|The Apache Software License, Version 2.0|The Apache Software License, version 2.0</licenseMerge>
                    <licenseMerge>BSD-2-Clause|BSD 2-Clause License</licenseMerge>
                    <licenseMerge>CC0-1.0|Public Domain, per Creative Commons CC0</licenseMerge>
                    <licenseMerge>MIT|MIT License|MIT license</licenseMerge>
                  </licenseMerges>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

</project>
