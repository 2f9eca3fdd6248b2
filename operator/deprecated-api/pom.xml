<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>kvorum-operator-api</artifactId>
  <name>Kvorum operator API</name>
  <description>The Java types and the CRDs of Kvorum's custom resources, for the Fabric8 Kubernetes client. Applications should use kvorum-fabric8 instead.</description>
  <properties>
    <kvorum.api.sources>src/main/java</kvorum.api.sources>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-client-api</artifactId>
    </dependency>
    <dependency>
      <!-- The schemas of the CRDs are generated from these annotations. -->
      <groupId>io.fabric8</groupId>
      <artifactId>generator-annotations</artifactId>
    </dependency>
    <dependency>
      <!-- The compiler generates builders for the annotated records. -->
      <groupId>io.soabase.record-builder</groupId>
      <artifactId>record-builder-core</artifactId>
      <version>${record-builder.version}</version>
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
    <sourceDirectory>${kvorum.api.sources}</sourceDirectory>
    <resources>
      <resource>
        <directory>../../crds</directory>
        <targetPath>crds</targetPath>
      </resource>
    </resources>
    <plugins>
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
    </plugins>
  </build>
  <profiles>
    <profile>
      <!-- Marks every type of the published jar as deprecated. The sources stay as they were released. -->
      <id>library</id>
      <properties>
        <kvorum.api.sources>target/library/deprecated</kvorum.api.sources>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <version>3.2.0</version>
            <executions>
              <execution>
                <phase>generate-sources</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <target>
                    <sync todir="${kvorum.api.sources}" overwrite="true">
                      <fileset dir="src/main/java"/>
                    </sync>
                    <replaceregexp match="\*/(?=\R(@|public ))" encoding="UTF-8"
                        replace="&#10; * @deprecated Use the classes of io.kvorum:kvorum-fabric8, which have every field.&#10; */&#10;@Deprecated(since = &quot;0.5.0&quot;)">
                      <fileset dir="${kvorum.api.sources}"/>
                    </replaceregexp>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <!-- The generated builders use the deprecated records. -->
              <showWarnings>false</showWarnings>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
