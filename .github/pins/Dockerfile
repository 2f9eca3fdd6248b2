# Nothing builds this file. Dependabot reads neither jdk.properties nor an ARG, so it proposes the JDKs' patches here.
# The suite harness then names each file that must follow.
FROM eclipse-temurin:25.0.4_7-jdk
FROM quay.io/quarkus/ubi9-quarkus-mandrel-builder-image:jdk-25.0.5
