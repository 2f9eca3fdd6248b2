<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum-parent</artifactId>
    <version>0.9.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>kvorum-fabric8</artifactId>
  <name>Kvorum custom resources</name>
  <description>Classes and builders of Kvorum's custom resources for the Fabric8 Kubernetes client, generated from the CRDs.</description>
  <properties>
    <maven.compiler.release>${kvorum.library.release}</maven.compiler.release>
    <!-- The descriptions of the CRDs are on private fields, so only the sources show them. -->
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- The oldest version that applications may use. The generated builders need at least the version that generated them. -->
    <fabric8.version>7.6.1</fabric8.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-client-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>generator-annotations</artifactId>
    </dependency>
    <dependency>
      <!-- Sundrio generates the builders, and Lombok equals and toString. Both have the versions of Fabric8's own build. -->
      <groupId>io.sundr</groupId>
      <artifactId>builder-annotations</artifactId>
      <version>0.230.1</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.projectlombok</groupId>
      <artifactId>lombok</artifactId>
      <version>1.18.48</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <!-- The generator gets the CRDs without defaults and enums. It would put each default into a new object, which would then
                 send values that the user never set. A Java enum would fail to read a value that a later release has added. -->
            <phase>initialize</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${project.build.directory}" includes="crds/**,generated-sources/**,classes/**"/>
                <copy todir="${project.build.directory}/crds" encoding="UTF-8">
                  <fileset dir="${project.basedir}/../../crds"/>
                </copy>
                <replaceregexp match="^( +)(default|enum):.*\R(\1[ -] .*\R)*" replace="" flags="gm" encoding="UTF-8">
                  <fileset dir="${project.build.directory}/crds"/>
                </replaceregexp>
                <!-- quotaBytes was published as a Long, before it also took a quantity. -->
                <replaceregexp match="^( +quotaBytes:\R(?:.*\R)+? +)x-kubernetes-int-or-string: true" replace="\1type: integer" flags="m" encoding="UTF-8"
                    file="${project.build.directory}/crds/kvorumclusters.kvorum.io.yaml"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- Every field that takes a number or a string is a quantity, and IntOrString cannot read a number of 2 GiB. -->
            <id>quantities</id>
            <phase>process-sources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <replace dir="${project.build.directory}/generated-sources/crds" token="api.model.IntOrString" value="api.model.Quantity" encoding="UTF-8"/>
                <replace file="${project.build.directory}/generated-sources/crds/io/kvorum/v1alpha1/KvorumClusterSpec.java" token="private Long quotaBytes;"
                    value="@com.fasterxml.jackson.databind.annotation.JsonDeserialize(using = ByteCountReader.class) private Long quotaBytes;" encoding="UTF-8" failOnNoReplacements="true"/>
                <copy file="${project.basedir}/../../operator/crd/src/main/java/io/kvorum/operator/crd/ByteCountReader.java" todir="${project.build.directory}/generated-sources/crds/io/kvorum/v1alpha1" encoding="UTF-8">
                  <filterchain>
                    <replacestring from="io.kvorum.operator.crd" to="io.kvorum.v1alpha1"/>
                    <replacestring from="public final class" to="final class"/>
                  </filterchain>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.fabric8</groupId>
        <artifactId>java-generator-maven-plugin</artifactId>
        <version>${fabric8.version}</version>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <source>${project.build.directory}/crds</source>
          <target>${project.build.directory}/generated-sources/crds</target>
          <extraAnnotations>true</extraAnnotations>
          <!-- Each object keeps the fields of later releases, so that an update does not erase them. -->
          <alwaysPreserveUnknown>true</alwaysPreserveUnknown>
          <existingJavaTypes>
            <!-- Kubernetes' own types are Fabric8's classes. -->
            <io.kvorum.v1alpha1.kvorumclusterspec.Resources>io.fabric8.kubernetes.api.model.ResourceRequirements</io.kvorum.v1alpha1.kvorumclusterspec.Resources>
            <io.kvorum.v1alpha1.kvorumclusterspec.backup.Resources>io.fabric8.kubernetes.api.model.ResourceRequirements</io.kvorum.v1alpha1.kvorumclusterspec.backup.Resources>
            <io.kvorum.v1alpha1.kvorumclusterspec.networkpolicy.Clients>io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer</io.kvorum.v1alpha1.kvorumclusterspec.networkpolicy.Clients>
            <io.kvorum.v1alpha1.kvorumclusterspec.networkpolicy.Metrics>io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer</io.kvorum.v1alpha1.kvorumclusterspec.networkpolicy.Metrics>
            <io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.Affinity>io.fabric8.kubernetes.api.model.Affinity</io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.Affinity>
            <io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.ExtraEnv>io.fabric8.kubernetes.api.model.EnvVar</io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.ExtraEnv>
            <io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.SecurityContext>io.fabric8.kubernetes.api.model.PodSecurityContext</io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.SecurityContext>
            <io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.Tolerations>io.fabric8.kubernetes.api.model.Toleration</io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.Tolerations>
            <io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.TopologySpreadConstraints>io.fabric8.kubernetes.api.model.TopologySpreadConstraint</io.kvorum.v1alpha1.kvorumclusterspec.podtemplate.TopologySpreadConstraints>
            <io.kvorum.v1alpha1.kvorumbackupstatus.Conditions>io.fabric8.kubernetes.api.model.Condition</io.kvorum.v1alpha1.kvorumbackupstatus.Conditions>
            <io.kvorum.v1alpha1.kvorumclusterstatus.Conditions>io.fabric8.kubernetes.api.model.Condition</io.kvorum.v1alpha1.kvorumclusterstatus.Conditions>
            <io.kvorum.v1alpha1.kvorummemberstatus.Conditions>io.fabric8.kubernetes.api.model.Condition</io.kvorum.v1alpha1.kvorummemberstatus.Conditions>
            <io.kvorum.v1alpha1.kvorumbackupschedulestatus.Conditions>io.fabric8.kubernetes.api.model.Condition</io.kvorum.v1alpha1.kvorumbackupschedulestatus.Conditions>
            <io.kvorum.v1alpha1.kvorumoperationstatus.Conditions>io.fabric8.kubernetes.api.model.Condition</io.kvorum.v1alpha1.kvorumoperationstatus.Conditions>
            <io.kvorum.v1alpha1.kvorumuserstatus.Conditions>io.fabric8.kubernetes.api.model.Condition</io.kvorum.v1alpha1.kvorumuserstatus.Conditions>
            <!-- One class for all destinations, so that a program can restore from where a backup is. -->
            <io.kvorum.v1alpha1.kvorumbackupstatus.Destination>io.kvorum.v1alpha1.kvorumbackupspec.Destination</io.kvorum.v1alpha1.kvorumbackupstatus.Destination>
            <io.kvorum.v1alpha1.kvorumbackupschedulespec.template.Destination>io.kvorum.v1alpha1.kvorumbackupspec.Destination</io.kvorum.v1alpha1.kvorumbackupschedulespec.template.Destination>
            <io.kvorum.v1alpha1.kvorumclusterspec.backup.Destination>io.kvorum.v1alpha1.kvorumbackupspec.Destination</io.kvorum.v1alpha1.kvorumclusterspec.backup.Destination>
            <io.kvorum.v1alpha1.kvorumclusterspec.bootstrap.etcdsnapshot.Source>io.kvorum.v1alpha1.kvorumbackupspec.Destination</io.kvorum.v1alpha1.kvorumclusterspec.bootstrap.etcdsnapshot.Source>
            <io.kvorum.v1alpha1.kvorumclusterspec.bootstrap.recovery.Source>io.kvorum.v1alpha1.kvorumbackupspec.Destination</io.kvorum.v1alpha1.kvorumclusterspec.bootstrap.recovery.Source>
          </existingJavaTypes>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration combine.self="override">
          <proc>full</proc>
          <!-- Generated code is not ours to lint. -->
          <compilerArgs>
            <arg>-Xlint:none</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
