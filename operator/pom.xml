<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
  </parent>
  <artifactId>kvorum-operator</artifactId>
  <name>Kvorum operator</name>
  <description>The operator's process, and the distribution that holds it with `kvorum up`, the console and the kubectl plugin.</description>
  <properties>
    <log.manager>org.jboss.logmanager.LogManager</log.manager>
    <kvorum.exhaustive.required>true</kvorum.exhaustive.required>
    <kvorum.operator.dist>${project.build.directory}/kvorum-operator</kvorum.operator.dist>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-kubernetes</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-local</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-plugin</artifactId>
      <scope>runtime</scope>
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
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-core</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-operator-kubernetes</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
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
        <groupId>io.quarkus</groupId>
        <artifactId>quarkus-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <!-- The *IT classes start the packaged operator against an API server, so they run only with the profile apiserver. -->
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <failIfNoTests>${kvorum.apiserver.required}</failIfNoTests>
          <environmentVariables>
            <!-- For the operators that the tests start. -->
            <JAVA_TOOL_OPTIONS>${test.compiler}</JAVA_TOOL_OPTIONS>
          </environmentVariables>
          <systemPropertyVariables>
            <kubernetes.certs.client.key.algo>EC</kubernetes.certs.client.key.algo>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <!-- After quarkus:build: lays out target/kvorum-operator/{bin,lib}. -->
            <id>dist</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete file="${kvorum.operator.dist}.sources"/>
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
                <!-- Tells ./kvorum and ./dev which sources this was built from. -->
                <touch file="${kvorum.operator.dist}.sources" datetime="${maven.build.timestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
                <exec executable="sh" failifexecutionfails="false">
                  <arg file="${project.basedir}/../.mvn/sources"/>
                  <arg line="record all"/>
                  <arg file="${kvorum.operator.dist}.sources"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
