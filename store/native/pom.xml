<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <!-- The server as a native executable: `mvnw -Pnative package`. Without the profile, only what native-image would be given is made, for the tests. -->
  <artifactId>kvorum-native</artifactId>
  <name>Kvorum native executable</name>
  <properties>
    <log.manager>org.jboss.logmanager.LogManager</log.manager>
    <quarkus.native.enabled>true</quarkus.native.enabled>
    <quarkus.native.sources-only>true</quarkus.native.sources-only>
    <quarkus.package.jar.enabled>false</quarkus.package.jar.enabled>
    <!-- The level of native-image's -O; b builds quickly. Outside Oracle GraalVM, 3 only makes stack traces worse. -->
    <kvorum.native.optimize>2</kvorum.native.optimize>
    <!-- GraalVM chooses its cipher and hash code when it builds. AES-GCM needs AES and CLMUL, and SHA-256 needs x86-64-v3. -->
    <quarkus.native.march>x86-64-v3</quarkus.native.march>
    <kvorum.native.features>,-H:CPUFeatures=AES,-H:CPUFeatures=CLMUL,-Dkvorum.native.crc32c=true</kvorum.native.features>
    <!-- The builder's own choice of 85% leaves no room for Maven and for its memory outside the heap, which take 1 GiB each. -->
    <quarkus.native.additional-build-args>-J-XX:MaxRAMPercentage=65,-O${kvorum.native.optimize}${kvorum.native.features}</quarkus.native.additional-build-args>
    <corretto.classifier>linux-x86_64</corretto.classifier>
    <kvorum.native.dist>${project.basedir}/../server/target/kvorum-native</kvorum.native.dist>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-server</artifactId>
      <version>${project.version}</version>
      <exclusions>
        <exclusion>
          <!-- The executable takes the jar of its own architecture. -->
          <groupId>software.amazon.cryptools</groupId>
          <artifactId>AmazonCorrettoCryptoProvider</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- Knows which of Netty's classes must not be initialized by the build. It changes Netty's allocator, so the JVM build does not have it. -->
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>software.amazon.cryptools</groupId>
      <artifactId>AmazonCorrettoCryptoProvider</artifactId>
      <version>${corretto.version}</version>
      <classifier>${corretto.classifier}</classifier>
    </dependency>
    <dependency>
      <groupId>org.graalvm.sdk</groupId>
      <artifactId>nativeimage</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-core-deployment</artifactId>
      <scope>provided</scope>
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
    <finalName>kvorum-native</finalName>
    <plugins>
      <plugin>
        <groupId>io.quarkus</groupId>
        <artifactId>quarkus-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>recorder</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <classifier>recorder</classifier>
              <includes>
                <include>io/kvorum/graal/recorder/*</include>
              </includes>
              <archive>
                <manifestEntries>
                  <Premain-Class>io.kvorum.graal.recorder.Agent</Premain-Class>
                  <Can-Retransform-Classes>true</Can-Retransform-Classes>
                </manifestEntries>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <id>arm64</id>
      <activation>
        <os>
          <arch>aarch64</arch>
        </os>
      </activation>
      <properties>
        <quarkus.native.march>armv8.1-a</quarkus.native.march>
        <corretto.classifier>linux-aarch_64</corretto.classifier>
        <kvorum.native.features>,-H:CPUFeatures=AES,-H:CPUFeatures=PMULL,-H:CPUFeatures=SHA2,-Dkvorum.native.crc32c=true</kvorum.native.features>
      </properties>
    </profile>
    <profile>
      <!-- Runs on every CPU of the architecture, with ciphers and hashes in plain Java. It follows arm64, so that it overrides that profile. -->
      <id>portable</id>
      <activation>
        <property>
          <name>kvorum.native.cpu</name>
          <value>portable</value>
        </property>
      </activation>
      <properties>
        <quarkus.native.march>compatibility</quarkus.native.march>
        <kvorum.native.features/>
      </properties>
    </profile>
    <profile>
      <id>native</id>
      <properties>
        <quarkus.native.sources-only>false</quarkus.native.sources-only>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <excludes>
                <exclude>SourcesIT</exclude>
              </excludes>
            </configuration>
          </plugin>
          <plugin>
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
                    <delete file="${kvorum.native.dist}.sources"/>
                    <delete dir="${kvorum.native.dist}"/>
                    <copy file="${project.build.directory}/kvorum-runner" tofile="${kvorum.native.dist}/bin/kvorum"/>
                    <chmod file="${kvorum.native.dist}/bin/kvorum" perm="755"/>
                    <symlink link="${kvorum.native.dist}/bin/etcd" resource="kvorum" overwrite="true"/>
                    <unzip dest="${kvorum.native.dist}/lib">
                      <fileset dir="${project.build.directory}/kvorum-native-image-source-jar/lib" includes="*-native-epoll-*linux-${os.detected.arch}.jar"/>
                      <patternset includes="META-INF/native/*.so"/>
                      <mapper type="flatten"/>
                    </unzip>
                    <!-- The jar names the architectures as Java does. -->
                    <unzip dest="${kvorum.native.dist}/lib">
                      <fileset dir="${project.build.directory}/kvorum-native-image-source-jar/lib" includes="*zstd-jni-*.jar"/>
                      <patternset includes="linux/${os.arch}/*.so"/>
                      <mapper type="flatten"/>
                    </unzip>
                    <unzip dest="${kvorum.native.dist}/lib">
                      <fileset dir="${project.build.directory}/kvorum-native-image-source-jar/lib" includes="*AmazonCorrettoCryptoProvider-*.jar"/>
                      <patternset includes="**/*.so"/>
                      <mapper type="flatten"/>
                    </unzip>
                    <!-- Tells ./kvorum and ./dev which sources this was built from. -->
                    <touch file="${kvorum.native.dist}.sources" datetime="${maven.build.timestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
                    <exec executable="sh" failifexecutionfails="false">
                      <arg file="${project.basedir}/../../.mvn/sources"/>
                      <arg line="record store"/>
                      <arg file="${kvorum.native.dist}.sources"/>
                    </exec>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
