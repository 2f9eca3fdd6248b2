<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
  </parent>
  <!-- Images as OCI archives, without a container engine: `mvnw -Pimage package`. -->
  <artifactId>kvorum-images</artifactId>
  <name>Kvorum images</name>
  <properties>
    <!-- This module has no classes. -->
    <kvorum.jar.phase>none</kvorum.jar.phase>
    <!-- It must have the libraries that the JDK needs, which tools/LinkCheck.java checks. tar:///path of an archive works too. -->
    <kvorum.image.base>debian:trixie-slim</kvorum.image.base>
    <!-- Of the building machine, whose runtime the images have. -->
    <kvorum.image.architecture>amd64</kvorum.image.architecture>
    <kvorum.image.other>arm64</kvorum.image.other>
    <other.platform>aarch64</other.platform>
    <!-- An image cannot look at the kernel before Java starts, and only on amd64 does a huge page always have 2 MiB. -->
    <huge.pages>+</huge.pages>
    <other.huge.pages>-</other.huge.pages>
    <kvorum.image.other.base>${kvorum.image.base}</kvorum.image.other.base>
    <kvorum.image.store>kvorum/kvorum:${kvorum.version}</kvorum.image.store>
    <kvorum.image.operator>kvorum/kvorum-operator:${kvorum.version}</kvorum.image.operator>
    <!-- A folder with kvorum.aot and kvorum-operator.aot of the very same files and runtime, and whether to leave out making them. -->
    <kvorum.image.caches>${project.build.directory}/none</kvorum.image.caches>
    <kvorum.image.trained>false</kvorum.image.trained>
    <!-- With true, only the operator's startup cache is left out. -->
    <kvorum.image.operator.trained>${kvorum.image.trained}</kvorum.image.operator.trained>
    <!-- The training is the only step that runs the image's files, so its failure may mean that the image does not work. -->
    <kvorum.aot.required>true</kvorum.aot.required>
    <kvorum.dist>${project.basedir}/../store/server/target/kvorum</kvorum.dist>
    <runtime>${project.build.directory}/runtime/opt/java</runtime>
    <store>${project.build.directory}/store/opt/kvorum</store>
    <!-- What makes the store's image work as etcd's does: commands on the PATH, and directories that volumes take their mode from. -->
    <commands>${project.build.directory}/commands</commands>
    <native.commands>${project.build.directory}/native-commands</native.commands>
    <volumes>${project.build.directory}/volumes</volumes>
    <image.path>/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin</image.path>
    <image.data>/var/lib/kvorum/default</image.data>
    <operator>${project.build.directory}/operator/opt/kvorum</operator>
    <!-- NeverActAsServerClassMachine selects the serial collector unless the user chooses another, which UseSerialGC would forbid; TieredCompilation keeps the optimizing compiler. -->
    <jdk.options>-XX:+NeverActAsServerClassMachine -XX:+TieredCompilation</jdk.options>
    <!-- The store's launcher explains these options, which not every JVM has. -->
    <store.options>${jdk.options} -XX:${huge.pages}UseTransparentHugePages -XX:Tier0ProfileDelayFactor=1</store.options>
    <!-- The operator needs about 200 MiB beside its heap, and would need more with the optimizing compiler. Its caches live long.
         Without NewSize, the young generation keeps about 4 MiB until a full collection, and garbage fills the old one. -->
    <operator.options>--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED ${jdk.options} -XX:+UseCompressedOops -XX:MaxRAMPercentage=55 -XX:NewRatio=6 -XX:NewSize=32m -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseCompactObjectHeaders -XX:TrimNativeHeapInterval=5000 -XX:-UsePerfData -XX:+ExitOnOutOfMemoryError -Djava.util.logging.manager=org.jboss.logmanager.LogManager</operator.options>
    <!-- jdk.compiler: Chronicle Map looks one up. jdk.jcmd: thread dumps and heap histograms of a running pod. -->
    <runtime.modules>java.instrument,java.logging,java.management,java.naming,java.net.http,java.security.jgss,java.security.sasl,java.sql,java.xml,jdk.compiler,jdk.crypto.ec,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.naming.dns,jdk.unsupported,jdk.zipfs</runtime.modules>
    <!-- Native debug information is excluded by its file name, because stripping it would need objcopy for each architecture. -->
    <runtime.options>--strip-java-debug-attributes --exclude-files=**.debuginfo --no-header-files --no-man-pages</runtime.options>
  </properties>
  <build>
    <plugins>
      <plugin>
        <groupId>com.google.cloud.tools</groupId>
        <artifactId>jib-maven-plugin</artifactId>
        <version>3.5.4</version>
        <configuration>
          <from>
            <image>${kvorum.image.base}</image>
            <platforms>
              <platform>
                <architecture>${kvorum.image.architecture}</architecture>
                <os>linux</os>
              </platform>
            </platforms>
          </from>
          <container>
            <format>OCI</format>
            <filesModificationTime>${project.build.outputTimestamp}</filesModificationTime>
            <user>1001:1001</user>
            <workingDirectory>/</workingDirectory>
            <environment>
              <JAVA_HOME>/opt/java</JAVA_HOME>
              <LANG>C.UTF-8</LANG>
              <PATH>${image.path}</PATH>
            </environment>
            <labels>
              <org.opencontainers.image.version>${kvorum.version}</org.opencontainers.image.version>
            </labels>
          </container>
          <extraDirectories>
            <permissions>
              <permission>
                <file>/opt/java/bin/*</file>
                <mode>755</mode>
              </permission>
              <permission>
                <file>/opt/java/lib/jspawnhelper</file>
                <mode>755</mode>
              </permission>
              <permission>
                <file>/opt/kvorum/bin/kvorum</file>
                <mode>755</mode>
              </permission>
              <permission>
                <file>/usr/local/bin/*</file>
                <mode>755</mode>
              </permission>
              <permission>
                <file>/var/lib/kvorum</file>
                <mode>777</mode>
              </permission>
              <permission>
                <file>/var/lib/etcd</file>
                <mode>777</mode>
              </permission>
              <permission>
                <file>/etcd-data</file>
                <mode>777</mode>
              </permission>
            </permissions>
          </extraDirectories>
        </configuration>
        <executions>
          <execution>
            <id>store</id>
            <phase>package</phase>
            <goals>
              <goal>buildTar</goal>
            </goals>
            <configuration>
              <to>
                <image>${kvorum.image.store}</image>
              </to>
              <container>
                <entrypoint>/opt/java/bin/java,@/opt/kvorum/lib/jvm.options,@/opt/kvorum/lib/jdk.options,-Djava.library.path=/opt/kvorum/lib/native,-XX:AOTCache=/opt/kvorum/lib/kvorum.aot,-jar,/opt/kvorum/lib/kvorum.jar</entrypoint>
                <environment>
                  <KVORUM_IMAGE_DATA_DIR>${image.data}</KVORUM_IMAGE_DATA_DIR>
                </environment>
                <ports>2379,2380</ports>
                <labels>
                  <org.opencontainers.image.title>Kvorum</org.opencontainers.image.title>
                </labels>
              </container>
              <extraDirectories>
                <paths>
                  <path>
                    <from>${project.build.directory}/runtime</from>
                  </path>
                  <path>
                    <from>${project.build.directory}/store</from>
                    <excludes>opt/kvorum/bin,opt/kvorum/bin/**,opt/kvorum/lib/kvorum.aot</excludes>
                  </path>
                  <path>
                    <from>${commands}</from>
                  </path>
                  <path>
                    <from>${volumes}</from>
                  </path>
                  <path>
                    <from>${project.build.directory}/store</from>
                    <includes>opt/kvorum/lib/kvorum.aot</includes>
                  </path>
                </paths>
              </extraDirectories>
              <outputPaths>
                <tar>${project.build.directory}/kvorum-store.tar</tar>
              </outputPaths>
            </configuration>
          </execution>
          <execution>
            <id>operator</id>
            <phase>package</phase>
            <goals>
              <goal>buildTar</goal>
            </goals>
            <configuration>
              <to>
                <image>${kvorum.image.operator}</image>
              </to>
              <container>
                <entrypoint>/opt/java/bin/java,@/opt/kvorum/lib/jvm.options,-XX:AOTCache=/opt/kvorum/lib/kvorum-operator.aot,-jar,/opt/kvorum/lib/kvorum-operator.jar</entrypoint>
                <labels>
                  <org.opencontainers.image.title>Kvorum operator</org.opencontainers.image.title>
                </labels>
              </container>
              <extraDirectories>
                <paths>
                  <path>
                    <from>${project.build.directory}/runtime</from>
                  </path>
                  <path>
                    <from>${project.build.directory}/operator</from>
                    <excludes>opt/kvorum/lib/kvorum-operator.aot</excludes>
                  </path>
                  <path>
                    <from>${project.build.directory}/operator</from>
                    <includes>opt/kvorum/lib/kvorum-operator.aot</includes>
                  </path>
                </paths>
              </extraDirectories>
              <outputPaths>
                <tar>${project.build.directory}/kvorum-operator.tar</tar>
              </outputPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <dependencies>
          <!-- The programs in tools/ use these. -->
          <dependency>
            <groupId>com.fasterxml.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
            <version>${jackson.version}</version>
          </dependency>
          <dependency>
            <groupId>org.apache.commons</groupId>
            <artifactId>commons-compress</artifactId>
            <version>1.28.0</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <!-- The start-up cache is valid for one build of the runtime and files of one age only: it is made with the image's own runtime, and every file has the age that Jib gives it. -->
            <id>stage</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <mkdir dir="${project.build.outputDirectory}"/>
                <delete dir="${project.build.directory}/runtime"/>
                <delete dir="${project.build.directory}/store"/>
                <delete dir="${project.build.directory}/operator"/>
                <delete dir="${project.build.directory}/both"/>
                <delete dir="${project.build.directory}/native"/>
                <!-- Jib recognizes a cached layer by the names and times of its files, and those never change here. -->
                <delete dir="${project.build.directory}/jib-cache"/>
                <exec executable="${java.home}/bin/jlink" failonerror="true">
                  <arg line="--add-modules ${runtime.modules} ${runtime.options} --output '${runtime}'"/>
                </exec>
                <copy todir="${store}">
                  <fileset dir="${kvorum.dist}" excludes="lib/kvorum.aot,lib/kvorum.jdk,bin/etcd"/>
                </copy>
                <chmod file="${store}/bin/kvorum" perm="755"/>
                <unzip dest="${store}/lib/native">
                  <fileset dir="${store}/lib/lib" includes="**/io.netty.netty-transport-native-epoll-*linux-*.jar"/>
                  <patternset includes="META-INF/native/*.so"/>
                  <mapper type="flatten"/>
                </unzip>
                <echo file="${commands}/opt/kvorum/lib/jdk.options" message="${store.options}&#10;"/>
                <!-- The image has no shell. The kernel runs such a file as "java @OPTIONS FILE ARGUMENTS", and the program takes FILE for its name. -->
                <concat destfile="${commands}/opt/kvorum/lib/command.options" fixlastline="true">
                  <path location="${store}/lib/jvm.options"/>
                  <footer filtering="false">${store.options} -Djava.library.path=/opt/kvorum/lib/native -XX:AOTCache=/opt/kvorum/lib/kvorum.aot -jar /opt/kvorum/lib/kvorum.jar&#10;</footer>
                </concat>
                <echo file="${commands}/usr/local/bin/kvorum" message="#!/opt/java/bin/java @/opt/kvorum/lib/command.options&#10;"/>
                <copy file="${commands}/usr/local/bin/kvorum" tofile="${commands}/usr/local/bin/etcd" overwrite="true"/>
                <!-- Likewise in the native image, because Jib stores no links. The operator's preStop hook for agents calls /opt/java/bin/java: see ImageCommand. -->
                <echo file="${native.commands}/usr/local/bin/kvorum" message="#!/opt/kvorum/bin/kvorum&#10;"/>
                <copy file="${native.commands}/usr/local/bin/kvorum" tofile="${native.commands}/usr/local/bin/etcd" overwrite="true"/>
                <copy file="${native.commands}/usr/local/bin/kvorum" tofile="${native.commands}/opt/java/bin/java" overwrite="true"/>
                <mkdir dir="${volumes}/var/lib/kvorum"/>
                <mkdir dir="${volumes}/var/lib/etcd"/>
                <mkdir dir="${volumes}/etcd-data"/>
                <copy todir="${operator}/lib">
                  <fileset dir="${project.basedir}/../operator/target/kvorum-operator/lib" excludes="kvorum-operator.jdk"/>
                </copy>
                <echo file="${operator}/lib/jvm.options" message="${operator.options}${line.separator}"/>
                <!-- jlink writes read-only files, whose time only root could change. -->
                <exec executable="chmod" failonerror="true">
                  <arg line="-R u+w '${project.build.directory}/runtime'"/>
                </exec>
                <touch datetime="${project.build.outputTimestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssXXX">
                  <fileset dir="${project.build.directory}/runtime"/>
                  <fileset dir="${project.build.directory}/store"/>
                  <fileset dir="${project.build.directory}/operator"/>
                </touch>
                <copy todir="${store}/lib" failonerror="false" quiet="true">
                  <fileset dir="${kvorum.image.caches}" includes="kvorum.aot" erroronmissingdir="false"/>
                </copy>
                <copy todir="${operator}/lib" failonerror="false" quiet="true">
                  <fileset dir="${kvorum.image.caches}" includes="kvorum-operator.aot" erroronmissingdir="false"/>
                </copy>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>train</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${kvorum.image.trained}</skip>
              <target>
                <exec executable="${runtime}/bin/java" failonerror="${kvorum.aot.required}">
                  <arg value="-Dkvorum.aot.required=${kvorum.aot.required}"/>
                  <env key="JAVA_HOME" value="${runtime}"/>
                  <arg value="@${store}/lib/jvm.options"/>
                  <arg value="-cp"/>
                  <arg value="${store}/lib/kvorum.jar"/>
                  <arg value="io.kvorum.server.process.training.TrainingRun"/>
                  <arg value="${store}"/>
                  <arg value="${project.build.directory}/aot-training.log"/>
                </exec>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>train-operator</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${kvorum.image.operator.trained}</skip>
              <target>
                <!-- The operator without a cluster: it starts, finds no API server and is ended. -->
                <property name="operator.log" value="${project.build.directory}/operator-aot-training.log"/>
                <exec executable="timeout" failonerror="false" failifexecutionfails="false" output="${operator.log}">
                  <env key="KUBECONFIG" value="/none"/>
                  <env key="KUBERNETES_MASTER" value="http://127.0.0.1:9"/>
                  <arg line="-s TERM -k 300 20 '${runtime}/bin/java' '@${operator}/lib/jvm.options' -Dquarkus.http.port=0"/>
                  <!-- Compiled code would be for the processor of this machine. -->
                  <arg line="-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching"/>
                  <arg value="-XX:AOTCacheOutput=${operator}/lib/kvorum-operator.aot"/>
                  <arg value="-jar"/>
                  <arg value="${operator}/lib/kvorum-operator.jar"/>
                </exec>
                <condition property="operator.trained">
                  <and>
                    <available file="${operator}/lib/kvorum-operator.aot"/>
                    <length file="${operator}/lib/kvorum-operator.aot" when="greater" length="0"/>
                  </and>
                </condition>
                <delete file="${operator}/lib/kvorum-operator.aot.config"/>
                <sequential xmlns:unless="ant:unless" unless:set="operator.trained">
                  <delete file="${operator}/lib/kvorum-operator.aot"/>
                  <fail if="${kvorum.aot.required}" message="This build requires the operator's AOT cache, but its training failed; see ${operator.log}"/>
                  <echo level="warning" message="The training of the operator's AOT cache failed, so the operator starts more slowly; see ${operator.log}"/>
                </sequential>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>complete</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <ant antfile="${project.basedir}/tools/archives.xml" target="complete" inheritRefs="true">
                  <property name="archive" value="kvorum-store.tar"/>
                </ant>
                <ant antfile="${project.basedir}/tools/archives.xml" target="complete" inheritRefs="true">
                  <property name="archive" value="kvorum-operator.tar"/>
                </ant>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <!-- These JDKs have no option that changes only the default collector, so their own default applies. -->
      <id>later-jdk</id>
      <activation>
        <jdk>[26,)</jdk>
      </activation>
      <properties>
        <jdk.options>--enable-final-field-mutation=ALL-UNNAMED</jdk.options>
        <store.options>${jdk.options} -XX:${huge.pages}UseTransparentHugePages</store.options>
      </properties>
    </profile>
    <profile>
      <!-- One more image, for members and agents alike: the native executable on a C library. -->
      <id>native</id>
      <activation>
        <!-- An executable from another machine needs no GraalVM here, which mvnw requires for -Pnative. -->
        <property>
          <name>kvorum.native.dist</name>
        </property>
      </activation>
      <properties>
        <kvorum.image.native>kvorum/kvorum-native:${kvorum.version}</kvorum.image.native>
        <kvorum.image.native.base>gcr.io/distroless/base-debian13</kvorum.image.native.base>
        <kvorum.native.dist>${project.basedir}/../store/server/target/kvorum-native</kvorum.native.dist>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>com.google.cloud.tools</groupId>
            <artifactId>jib-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>native</id>
                <phase>package</phase>
                <goals>
                  <goal>buildTar</goal>
                </goals>
                <configuration>
                  <from>
                    <image>${kvorum.image.native.base}</image>
                  </from>
                  <to>
                    <image>${kvorum.image.native}</image>
                  </to>
                  <container>
                    <entrypoint>/opt/kvorum/bin/kvorum</entrypoint>
                    <environment combine.self="override">
                      <LANG>C.UTF-8</LANG>
                      <PATH>${image.path}</PATH>
                      <KVORUM_IMAGE_DATA_DIR>${image.data}</KVORUM_IMAGE_DATA_DIR>
                    </environment>
                    <ports>2379,2380</ports>
                    <labels>
                      <org.opencontainers.image.title>Kvorum</org.opencontainers.image.title>
                    </labels>
                  </container>
                  <extraDirectories>
                    <paths>
                      <path>
                        <from>${kvorum.native.dist}</from>
                        <into>/opt/kvorum</into>
                        <excludes>bin/etcd</excludes>
                      </path>
                      <path>
                        <from>${native.commands}</from>
                      </path>
                      <path>
                        <from>${volumes}</from>
                      </path>
                    </paths>
                  </extraDirectories>
                  <outputPaths>
                    <tar>${project.build.directory}/kvorum-native.tar</tar>
                  </outputPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>complete-native</id>
                <phase>package</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <ant antfile="${project.basedir}/tools/archives.xml" target="complete" inheritRefs="true">
                      <property name="archive" value="kvorum-native.tar"/>
                    </ant>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>arm64</id>
      <activation>
        <os>
          <arch>aarch64</arch>
        </os>
      </activation>
      <properties>
        <kvorum.image.architecture>arm64</kvorum.image.architecture>
        <kvorum.image.other>amd64</kvorum.image.other>
        <other.platform>amd64</other.platform>
        <huge.pages>-</huge.pages>
        <other.huge.pages>+</other.huge.pages>
      </properties>
    </profile>
    <profile>
      <!-- Images of both architectures, for which jlink takes the other one's modules. A start-up cache is made by the runtime that reads it: those images have none. -->
      <id>both</id>
      <activation>
        <property>
          <name>kvorum.image.jmods</name>
        </property>
      </activation>
      <properties>
        <other>${project.build.directory}/other</other>
        <both>${project.build.directory}/both</both>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>com.google.cloud.tools</groupId>
            <artifactId>jib-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>store-other</id>
                <phase>package</phase>
                <goals>
                  <goal>buildTar</goal>
                </goals>
                <configuration>
                  <from>
                    <image>${kvorum.image.other.base}</image>
                    <platforms>
                      <platform>
                        <architecture>${kvorum.image.other}</architecture>
                      </platform>
                    </platforms>
                  </from>
                  <to>
                    <image>${kvorum.image.store}</image>
                  </to>
                  <container>
                    <entrypoint>/opt/java/bin/java,@/opt/kvorum/lib/jvm.options,@/opt/kvorum/lib/jdk.options,-Djava.library.path=/opt/kvorum/lib/native,-jar,/opt/kvorum/lib/kvorum.jar</entrypoint>
                    <environment>
                      <KVORUM_IMAGE_DATA_DIR>${image.data}</KVORUM_IMAGE_DATA_DIR>
                    </environment>
                    <ports>2379,2380</ports>
                    <labels>
                      <org.opencontainers.image.title>Kvorum</org.opencontainers.image.title>
                    </labels>
                  </container>
                  <extraDirectories>
                    <paths>
                      <path>
                        <from>${other}/runtime</from>
                      </path>
                      <path>
                        <from>${project.build.directory}/store</from>
                        <excludes>opt/kvorum/bin,opt/kvorum/bin/**,opt/kvorum/lib/kvorum.aot,opt/kvorum/lib/native/*Corretto*</excludes>
                      </path>
                      <path>
                        <from>${other}/store</from>
                      </path>
                      <path>
                        <from>${other}/commands</from>
                      </path>
                      <path>
                        <from>${volumes}</from>
                      </path>
                    </paths>
                  </extraDirectories>
                  <outputPaths>
                    <tar>${other}/kvorum-store.tar</tar>
                  </outputPaths>
                </configuration>
              </execution>
              <execution>
                <id>operator-other</id>
                <phase>package</phase>
                <goals>
                  <goal>buildTar</goal>
                </goals>
                <configuration>
                  <from>
                    <image>${kvorum.image.other.base}</image>
                    <platforms>
                      <platform>
                        <architecture>${kvorum.image.other}</architecture>
                      </platform>
                    </platforms>
                  </from>
                  <to>
                    <image>${kvorum.image.operator}</image>
                  </to>
                  <container>
                    <entrypoint>/opt/java/bin/java,@/opt/kvorum/lib/jvm.options,-jar,/opt/kvorum/lib/kvorum-operator.jar</entrypoint>
                    <labels>
                      <org.opencontainers.image.title>Kvorum operator</org.opencontainers.image.title>
                    </labels>
                  </container>
                  <extraDirectories>
                    <paths>
                      <path>
                        <from>${other}/runtime</from>
                      </path>
                      <path>
                        <from>${project.build.directory}/operator</from>
                        <excludes>opt/kvorum/lib/kvorum-operator.aot</excludes>
                      </path>
                    </paths>
                  </extraDirectories>
                  <outputPaths>
                    <tar>${other}/kvorum-operator.tar</tar>
                  </outputPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>stage-other</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <property name="jmods" location="${kvorum.image.jmods}"/>
                    <available property="jmods.there" file="${jmods}/java.base.jmod"/>
                    <fail unless="jmods.there" message="kvorum.image.jmods: no java.base.jmod in ${jmods}; it takes the folder with the .jmod files of a JDK for linux-${kvorum.image.other}"/>
                    <exec executable="${java.home}/bin/jmod" outputproperty="jmods.base" failonerror="true">
                      <arg value="describe"/>
                      <arg value="${jmods}/java.base.jmod"/>
                    </exec>
                    <fail message="kvorum.image.jmods: the modules in ${jmods} are for another platform than linux-${kvorum.image.other}">
                      <condition>
                        <not>
                          <contains string="${jmods.base}" substring="platform linux-${other.platform}"/>
                        </not>
                      </condition>
                    </fail>
                    <delete dir="${other}"/>
                    <delete dir="${both}"/>
                    <exec executable="${java.home}/bin/jlink" failonerror="true">
                      <arg value="--module-path"/>
                      <arg value="${jmods}"/>
                      <arg line="--add-modules ${runtime.modules} ${runtime.options} --output '${other}/runtime/opt/java'"/>
                    </exec>
                    <copy todir="${other}/store/opt/kvorum/lib/native">
                      <fileset dir="${project.basedir}/../store/server/target/corretto/Linux-${other.platform}"/>
                    </copy>
                    <copy todir="${other}/commands">
                      <fileset dir="${commands}"/>
                    </copy>
                    <replace dir="${other}/commands" token="${huge.pages}UseTransparentHugePages" value="${other.huge.pages}UseTransparentHugePages"/>
                    <echo message="The images for ${kvorum.image.other} have no start-up cache, which only a machine of their own can make: they start slower."/>
                  </target>
                </configuration>
              </execution>
              <execution>
                <!-- One archive of two images, as an index that the archive's own index names: what registries keep under one tag. -->
                <id>both</id>
                <phase>package</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <ant antfile="${project.basedir}/tools/archives.xml" target="join" inheritRefs="true">
                      <property name="archive" value="kvorum-store.tar"/>
                    </ant>
                    <ant antfile="${project.basedir}/tools/archives.xml" target="join" inheritRefs="true">
                      <property name="archive" value="kvorum-operator.tar"/>
                    </ant>
                    <delete>
                      <fileset dir="${other}" includes="*.tar"/>
                    </delete>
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
