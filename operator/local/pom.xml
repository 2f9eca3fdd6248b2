<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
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
      <artifactId>kvorum-files</artifactId>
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
  <profiles>
    <profile>
      <!-- Lays out `kvorum up` and `kvorum console` in kvorum.operator.dist for ./kvorum. They need neither Quarkus nor the Kubernetes runtime. -->
      <id>launcher</id>
      <dependencies>
        <!-- In the operator's distribution, these two come with Quarkus. -->
        <dependency>
          <groupId>org.jboss.logmanager</groupId>
          <artifactId>jboss-logmanager</artifactId>
          <scope>runtime</scope>
        </dependency>
        <dependency>
          <groupId>org.jboss.slf4j</groupId>
          <artifactId>slf4j-jboss-logmanager</artifactId>
          <scope>runtime</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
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
                    <property name="lib" location="${kvorum.operator.dist}/lib"/>
                    <copy todir="${lib}" flatten="true" includeEmptyDirs="false">
                      <path refid="maven.runtime.classpath"/>
                      <fileset file="${project.build.directory}/${project.build.finalName}.jar"/>
                      <fileset dir="${project.basedir}/../../store/server/src/main/dist/lib" includes="*.bash"/>
                    </copy>
                    <manifestclasspath property="jars" jarfile="${lib}/kvorum-operator.jar">
                      <classpath>
                        <fileset dir="${lib}" includes="*.jar"/>
                      </classpath>
                    </manifestclasspath>
                    <!-- These programs print their own messages. The distribution shows no log records either, because Quarkus never starts. -->
                    <echo file="${project.build.directory}/logging.properties" message="logger.level=OFF"/>
                    <jar destfile="${lib}/kvorum-operator.jar" basedir="${project.build.directory}" includes="logging.properties">
                      <manifest>
                        <attribute name="Class-Path" value="${jars}"/>
                      </manifest>
                    </jar>
                    <echo file="${lib}/kvorum-operator.jdk" message="${java.home}${line.separator}"/>
                    <copy file="${project.basedir}/../src/main/dist/bin/kvorum-operator" tofile="${kvorum.operator.dist}/bin/kvorum-up"/>
                    <copy file="${project.basedir}/../src/main/dist/bin/kvorum-operator" tofile="${kvorum.operator.dist}/bin/kvorum-console"/>
                    <chmod dir="${kvorum.operator.dist}/bin" includes="*" perm="755"/>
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
