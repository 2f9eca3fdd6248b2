# Builds Kvorum with nothing but Docker, for the engine's own architecture. docs/docker.md explains the arguments.
ARG BUILD_IMAGE=docker.io/library/eclipse-temurin:25-jdk
ARG BASE_IMAGE=docker.io/library/debian:trixie-slim
ARG NATIVE_BUILD_IMAGE=quay.io/quarkus/ubi9-quarkus-mandrel-builder-image:jdk-25.0.5

FROM ${BUILD_IMAGE} AS build
WORKDIR /src
COPY . .
# The second command lays out the files of the images and trains the store's AOT cache, as -Pimage does.
# A checkout on Windows has no file modes, so nothing here relies on them.
RUN --mount=type=cache,id=kvorum-maven,target=/var/cache/maven,sharing=locked \
    export MAVEN_USER_HOME=/var/cache/maven \
    && maven="sh mvnw -B --no-transfer-progress -Dmaven.repo.local=/var/cache/maven/repository -Dmaven.test.skip" \
    && $maven -pl store/server,operator -am -Dkvorum.aot.skip package \
    && $maven -Pimage -pl images -Dkvorum.image.operator.trained prepare-package \
    && cd images/target \
    && rm -r store/opt/kvorum/bin \
    && chmod 755 commands/usr/local/bin/* \
    && chmod 777 volumes/var/lib/* volumes/etcd-data

FROM ${NATIVE_BUILD_IMAGE} AS native-build
# The builder's own user cannot write the sources or the cache.
USER 0
WORKDIR /src
COPY . .
ARG NATIVE_OPTIONS
# /image has the layout of the native image in images/pom.xml, which explains the three commands.
RUN --mount=type=cache,id=kvorum-maven,target=/var/cache/maven,sharing=locked \
    MAVEN_USER_HOME=/var/cache/maven sh mvnw -B --no-transfer-progress -Dmaven.repo.local=/var/cache/maven/repository -Dmaven.test.skip \
        -Pnative -pl store/native -am -Dkvorum.aot.skip -Dkvorum.native.dist=/image/opt/kvorum $NATIVE_OPTIONS package \
    && cd /image \
    && rm -f opt/kvorum.sources opt/kvorum/bin/etcd \
    && echo '#!/opt/kvorum/bin/kvorum' >/tmp/command \
    && for name in usr/local/bin/kvorum usr/local/bin/etcd opt/java/bin/java; do install -D /tmp/command $name || exit; done \
    && install -d -m 777 var/lib/kvorum var/lib/etcd etcd-data

FROM ${BASE_IMAGE} AS native
COPY --from=native-build /image /
ENV LANG=C.UTF-8 KVORUM_IMAGE_DATA_DIR=/var/lib/kvorum/default
USER 1001:1001
# This fails if the base lacks a library, or the CPU a feature.
RUN ["/opt/kvorum/bin/kvorum", "version"]
EXPOSE 2379 2380
ENTRYPOINT ["/opt/kvorum/bin/kvorum"]

FROM ${BASE_IMAGE} AS runtime
COPY --from=build /src/images/target/runtime /
ENV JAVA_HOME=/opt/java LANG=C.UTF-8
USER 1001:1001
# The base may have no shell, so the advice is an argument, which Docker prints if the step fails.
RUN ["/opt/java/bin/java", "-Dadvice=If Java cannot start, choose a BASE_IMAGE with glibc in at least the version of BUILD_IMAGE", \
    "-XX:-UsePerfData", "-version"]

FROM runtime AS console
COPY --from=build /src/operator/target/kvorum-operator /opt/kvorum
EXPOSE 2382
ENTRYPOINT ["/opt/kvorum/bin/kvorum-console", "--address=0.0.0.0"]

# The operator starts rarely, so it goes without the AOT cache, whose training would delay every build.
FROM runtime AS operator
COPY --from=build /src/images/target/operator /
ENTRYPOINT ["/opt/java/bin/java", "@/opt/kvorum/lib/jvm.options", "-jar", "/opt/kvorum/lib/kvorum-operator.jar"]

# The suite docker compares this image's configuration with that of images/pom.xml.
FROM runtime AS store
COPY --from=build /src/images/target/store /src/images/target/commands /src/images/target/volumes /
ENV KVORUM_IMAGE_DATA_DIR=/var/lib/kvorum/default
EXPOSE 2379 2380
ENTRYPOINT ["/opt/java/bin/java", "@/opt/kvorum/lib/jvm.options", "@/opt/kvorum/lib/jdk.options", \
    "-Djava.library.path=/opt/kvorum/lib/native", "-XX:AOTCache=/opt/kvorum/lib/kvorum.aot", "-jar", "/opt/kvorum/lib/kvorum.jar"]
