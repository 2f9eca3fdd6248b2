<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>kvorum-operator</artifactId>
  <name>Kvorum operator</name>
  <properties>
    <log.manager>org.jboss.logmanager.LogManager</log.manager>
    <kvorum.exhaustive.required>true</kvorum.exhaustive.required>
    <record-builder.version>52</record-builder.version>
    <kvorum.operator.dist>${project.build.directory}/kvorum-operator</kvorum.operator.dist>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.javaoperatorsdk</groupId>
      <artifactId>operator-framework-core</artifactId>
      <version>${josdk.version}</version>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-httpclient-vertx</artifactId>
    </dependency>
    <dependency>
      <!-- Schedules of maintenance. -->
      <groupId>com.cronutils</groupId>
      <artifactId>cron-utils</artifactId>
      <version>9.2.1</version>
    </dependency>
    <dependency>
      <!-- The console's pages import it; unpacked below. -->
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
      <!-- Read by the generator alone. -->
      <groupId>io.fabric8</groupId>
      <artifactId>generator-annotations</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- Builders of records, made by the compiler. -->
      <groupId>io.soabase.record-builder</groupId>
      <artifactId>record-builder-core</artifactId>
      <version>${record-builder.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>crd-generator-api-v2</artifactId>
      <version>${fabric8.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.javaoperatorsdk</groupId>
      <artifactId>micrometer-support</artifactId>
      <version>${josdk.version}</version>
    </dependency>
    <dependency>
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-arc</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-smallrye-health</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <!-- The console's server; Quarkus brings it anyway. -->
      <groupId>io.vertx</groupId>
      <artifactId>vertx-web</artifactId>
    </dependency>
    <dependency>
      <!-- What those who look at the console share for a moment. -->
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <dependency>
      <!-- Issues certificates; never a security provider. -->
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <!-- The operator brings the API server's definitions of its kinds up to its own version. -->
        <directory>../crds</directory>
        <targetPath>crds</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>io.quarkus</groupId>
        <artifactId>quarkus-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths>
            <path>
              <groupId>io.soabase.record-builder</groupId>
              <artifactId>record-builder-processor</artifactId>
              <version>${record-builder.version}</version>
            </path>
          </annotationProcessorPaths>
          <compilerArgs combine.children="append">
            <arg>-AprefixEnclosingClassNames=false</arg>
            <arg>-AinheritComponentAnnotations=false</arg>
            <arg>-AenableWither=false</arg>
            <arg>-AaddStaticBuilder=false</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <!-- *IT: processes of the store's laid out distribution; with the profile apiserver those that need an API server. -->
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <failIfNoTests>true</failIfNoTests>
          <environmentVariables>
            <!-- For the members and operators that the tests start. -->
            <JAVA_TOOL_OPTIONS>${test.compiler}</JAVA_TOOL_OPTIONS>
          </environmentVariables>
          <systemPropertyVariables>
            <kubernetes.certs.client.key.algo>EC</kubernetes.certs.client.key.algo>
            <kvorum.store>${project.basedir}/../store/server/target/kvorum/bin/kvorum</kvorum.store>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.1.0</version>
        <executions>
          <execution>
            <!-- Beside the console's pages, where the browser finds it. -->
            <id>lit-html</id>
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
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- After quarkus:build: lays out target/kvorum-operator/{bin,lib}. -->
            <id>dist</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${kvorum.operator.dist}"/>
                <copy todir="${kvorum.operator.dist}/lib" preservelastmodified="true">
                  <fileset dir="${project.build.directory}/quarkus-app" excludes="quarkus-run.jar,quarkus-app-dependencies.txt"/>
                </copy>
                <copy file="${project.build.directory}/quarkus-app/quarkus-run.jar" tofile="${kvorum.operator.dist}/lib/kvorum-operator.jar" preservelastmodified="true"/>
                <copy todir="${kvorum.operator.dist}/bin">
                  <fileset dir="${project.basedir}/src/main/dist/bin"/>
                </copy>
                <copy file="${project.basedir}/../store/server/src/main/dist/lib/utf8.bash" todir="${kvorum.operator.dist}/lib"/>
                <copy file="${project.basedir}/../store/server/src/main/dist/lib/collector.bash" todir="${kvorum.operator.dist}/lib"/>
                <chmod dir="${kvorum.operator.dist}/bin" includes="*" perm="755"/>
                <symlink link="${kvorum.operator.dist}/bin/kvorum-up" resource="kvorum-operator" overwrite="true"/>
                <symlink link="${kvorum.operator.dist}/bin/kvorum-console" resource="kvorum-operator" overwrite="true"/>
                <symlink link="${kvorum.operator.dist}/bin/kubectl-kvorum" resource="kvorum-operator" overwrite="true"/>
                <echo file="${kvorum.operator.dist}/lib/kvorum-operator.jdk" message="${java.home}${line.separator}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
