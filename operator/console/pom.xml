<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>kvorum-operator-console</artifactId>
  <name>Kvorum operator console</name>
  <description>The web console: its HTTP API and its pages.</description>
  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-web</artifactId>
    </dependency>
    <dependency>
      <!-- Short-lived caches that all viewers of a cluster share. -->
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-kubernetes</artifactId>
    </dependency>
    <dependency>
      <!-- Tests build objects with it. -->
      <groupId>io.kubernetes</groupId>
      <artifactId>client-java-proto</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-yaml</artifactId>
    </dependency>
    <dependency>
      <!-- It draws the graphs, and is unpacked below. -->
      <groupId>org.webjars.npm</groupId>
      <artifactId>uplot</artifactId>
      <version>1.6.30</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- The pages import it. It is unpacked below. -->
      <groupId>org.mvnpm</groupId>
      <artifactId>lit-html</artifactId>
      <version>3.3.3</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-core</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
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
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <!-- Puts the libraries next to the pages, where the browser loads them from. -->
            <id>libraries</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <unzip src="${org.mvnpm:lit-html:jar}" dest="${project.build.outputDirectory}/META-INF/console/lit-html">
                  <patternset>
                    <include name="META-INF/resources/_static/lit-html/*/LICENSE"/>
                    <include name="META-INF/resources/_static/lit-html/*/lit-html.js"/>
                    <include name="META-INF/resources/_static/lit-html/*/directive.js"/>
                    <include name="META-INF/resources/_static/lit-html/*/directive-helpers.js"/>
                    <include name="META-INF/resources/_static/lit-html/*/directives/live.js"/>
                    <include name="META-INF/resources/_static/lit-html/*/directives/repeat.js"/>
                  </patternset>
                  <regexpmapper from="^META-INF/resources/_static/lit-html/[^/]+/(.*)$" to="\1"/>
                </unzip>
                <unzip src="${org.webjars.npm:uplot:jar}" dest="${project.build.outputDirectory}/META-INF/console/uplot">
                  <patternset>
                    <include name="META-INF/resources/webjars/uplot/*/LICENSE"/>
                    <include name="META-INF/resources/webjars/uplot/*/dist/uPlot.esm.js"/>
                    <include name="META-INF/resources/webjars/uplot/*/dist/uPlot.min.css"/>
                  </patternset>
                  <flattenmapper/>
                </unzip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
