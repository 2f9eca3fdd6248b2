package io.kvorum.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Applications depend on this jar, so it may use only gRPC, the stubs, Gson and Commons IO. */
class ArchitectureTest {
  @Test
  void it_knows_the_protocol_alone() {
    classes()
        .that()
        .resideInAPackage("io.kvorum.client..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "java..",
            "javax.crypto",
            "javax.naming..",
            "javax.net.ssl..",
            "javax.security.auth.x500",
            "io.kvorum.client..",
            "io.kvorum.protocol..",
            "io.grpc",
            "io.grpc.stub..",
            "com.google.protobuf..",
            "com.google.gson..",
            "org.apache.commons.io..")
        .check(
            new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .importPackages("io.kvorum.client"));
  }
}
