<?xml version="1.0" encoding="UTF-8"?>
<!-- pom.xml calls these targets with the file name of one of Jib's archives in the property "archive". -->
<project>
  <macrodef name="image-archive">
    <element name="files" implicit="true"/>
    <sequential>
      <exec executable="${java.home}/bin/java" outputproperty="said" resultproperty="status">
        <arg line="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp"/>
        <arg pathref="maven.plugin.classpath"/>
        <arg file="${basedir}/tools/ImageArchive.java"/>
        <files/>
      </exec>
      <fail message="${said}">
        <condition>
          <isfailure code="${status}"/>
        </condition>
      </fail>
    </sequential>
  </macrodef>
  <target name="complete">
    <image-archive>
      <arg file="${project.build.directory}/${archive}"/>
      <arg file="${project.build.directory}/${archive}"/>
    </image-archive>
  </target>
  <target name="join">
    <image-archive>
      <arg file="${both}/${archive}"/>
      <arg file="${project.build.directory}/${archive}"/>
      <arg file="${other}/${archive}"/>
    </image-archive>
  </target>
</project>
