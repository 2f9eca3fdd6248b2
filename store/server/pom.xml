<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>kvorum-server</artifactId>
  <name>Kvorum server</name>
  <properties>
    <!-- The compiler ignores -XDignore.symbol.file, which is set below, when it is given a release. -->
    <maven.compiler.release/>
    <maven.compiler.source>25</maven.compiler.source>
    <maven.compiler.target>25</maven.compiler.target>
    <kvorum.quick.forks>2</kvorum.quick.forks>
    <log.manager>org.jboss.logmanager.LogManager</log.manager>
    <kvorum.dist>${project.build.directory}/kvorum</kvorum.dist>
    <kvorum.aot.skip>false</kvorum.aot.skip>
    <kvorum.integration.required>true</kvorum.integration.required>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-tools</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-agent</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-arc</artifactId>
    </dependency>
    <dependency>
      <!-- Its classes serve both architectures. -->
      <groupId>software.amazon.cryptools</groupId>
      <artifactId>AmazonCorrettoCryptoProvider</artifactId>
      <version>${corretto.version}</version>
      <classifier>linux-x86_64</classifier>
    </dependency>
    <dependency>
      <!-- Only its library is used. -->
      <groupId>software.amazon.cryptools</groupId>
      <artifactId>AmazonCorrettoCryptoProvider</artifactId>
      <version>${corretto.version}</version>
      <classifier>linux-aarch_64</classifier>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- Comes with protobuf-java-util. -->
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <!-- Certificates of tests. Never in the server: Netty sets it up as a security provider when it is there, which costs each start with TLS most of a second. -->
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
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
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <!-- Java has no other API for signals than sun.misc.Signal. Only a compiler in its own process can be told not to warn about it. -->
              <fork>true</fork>
              <executable>${java.home}/bin/javac</executable>
              <compilerArgs combine.children="append">
                <arg>-XDignore.symbol.file</arg>
                <arg>-J-XX:TieredStopAtLevel=1</arg>
                <arg>-J-XX:+UseSerialGC</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.quarkus</groupId>
        <artifactId>quarkus-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <!-- *IT: processes of the laid out distribution. -->
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <kvorum.dist>${kvorum.dist}</kvorum.dist>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <!-- After quarkus:build: lays out target/kvorum/{bin,lib}, then trains the start-up cache (-Dkvorum.aot.skip leaves that out). -->
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <id>dist</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete file="${kvorum.dist}.sources"/>
                <delete dir="${kvorum.dist}"/>
                <copy todir="${kvorum.dist}/lib" preservelastmodified="true">
                  <fileset dir="${project.build.directory}/quarkus-app" excludes="quarkus-run.jar,quarkus-app-dependencies.txt"/>
                </copy>
                <copy file="${project.build.directory}/quarkus-app/quarkus-run.jar" tofile="${kvorum.dist}/lib/kvorum.jar" preservelastmodified="true"/>
                <copy todir="${kvorum.dist}">
                  <fileset dir="${project.basedir}/src/main/dist"/>
                  <filterset>
                    <filter token="JVM_FLAGS" value="${kvorum.jvm.flags}"/>
                  </filterset>
                </copy>
                <!-- Both libraries have the same name. images/pom.xml takes the one for the other architecture. -->
                <unzip src="${software.amazon.cryptools:AmazonCorrettoCryptoProvider:jar:linux-x86_64}" dest="${project.build.directory}/corretto/Linux-amd64">
                  <patternset includes="**/*.so"/>
                  <mapper type="flatten"/>
                </unzip>
                <unzip src="${software.amazon.cryptools:AmazonCorrettoCryptoProvider:jar:linux-aarch_64}" dest="${project.build.directory}/corretto/Linux-aarch64">
                  <patternset includes="**/*.so"/>
                  <mapper type="flatten"/>
                </unzip>
                <copy todir="${kvorum.dist}/lib/native">
                  <fileset dir="${project.build.directory}/corretto/${os.name}-${os.arch}" erroronmissingdir="false"/>
                </copy>
                <chmod dir="${kvorum.dist}/bin" includes="*" perm="755"/>
                <symlink link="${kvorum.dist}/bin/etcd" resource="kvorum" overwrite="true"/>
                <echo file="${kvorum.dist}/lib/kvorum.jdk" message="${java.home}${line.separator}"/>
                <!-- Tells ./kvorum and ./dev which sources this was built from. -->
                <touch file="${kvorum.dist}.sources" datetime="${maven.build.timestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
                <exec executable="sh" failifexecutionfails="false">
                  <arg file="${project.basedir}/../../.mvn/sources"/>
                  <arg line="record store"/>
                  <arg file="${kvorum.dist}.sources"/>
                </exec>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>train</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${kvorum.aot.skip}</skip>
              <target>
                <exec executable="${java.home}/bin/java" failonerror="${kvorum.aot.required}">
                  <arg value="-Dkvorum.aot.required=${kvorum.aot.required}"/>
                  <arg line="${kvorum.jvm.flags}"/>
                  <arg line="-XX:TieredStopAtLevel=1"/>
                  <arg value="-cp"/>
                  <arg value="${kvorum.dist}/lib/kvorum.jar"/>
                  <arg value="io.kvorum.server.process.training.TrainingRun"/>
                  <arg value="${kvorum.dist}"/>
                  <arg value="${project.build.directory}/aot-training.log"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <!-- What tests of several modules use; with -Dmaven.test.skip nobody makes it. -->
      <id>fixtures</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.kvorum</groupId>
          <artifactId>kvorum-runtime</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.kvorum</groupId>
          <artifactId>kvorum-net</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.kvorum</groupId>
          <artifactId>kvorum-member</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.kvorum</groupId>
          <artifactId>kvorum-agent</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.kvorum</groupId>
          <artifactId>kvorum-tools</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.kvorum</groupId>
          <artifactId>kvorum-core</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
