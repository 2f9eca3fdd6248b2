<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>kvorum-operator-local</artifactId>
  <name>Kvorum operator local runtime</name>
  <description>The programs `kvorum up` and `kvorum console`, and the runtime that runs members as local processes.</description>
  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-console</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- The *IT classes start members from the store's packaged distribution. -->
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <failIfNoTests>${kvorum.its.required}</failIfNoTests>
          <environmentVariables>
            <!-- For the members that the tests start. -->
            <JAVA_TOOL_OPTIONS>${test.compiler}</JAVA_TOOL_OPTIONS>
          </environmentVariables>
          <systemPropertyVariables>
            <kvorum.store>${project.basedir}/../../store/server/target/kvorum/bin/kvorum</kvorum.store>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
