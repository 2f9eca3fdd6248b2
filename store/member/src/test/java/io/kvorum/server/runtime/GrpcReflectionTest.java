package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ExtensionRequest;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GrpcReflectionTest {
  private static LoneMember member;

  @BeforeAll
  static void start(@TempDir Path temp) throws Exception {
    member = new LoneMember(temp.resolve("m0"));
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
  }

  private ServerReflectionResponse ask(ServerReflectionRequest.Builder request) throws Exception {
    var call = ServerReflectionGrpc.newBlockingV2Stub(member.channel).serverReflectionInfo();
    ServerReflectionResponse response = null;
    // Twice, because a stream serves any number of requests.
    for (int i = 0; i < 2; i++) {
      call.write(request.build(), 30, TimeUnit.SECONDS);
      response = call.read(30, TimeUnit.SECONDS);
    }
    call.halfClose();
    return response;
  }

  private List<FileDescriptorProto> files(ServerReflectionRequest.Builder request)
      throws Exception {
    List<FileDescriptorProto> files = new ArrayList<>();
    for (ByteString file : ask(request).getFileDescriptorResponse().getFileDescriptorProtoList()) {
      files.add(FileDescriptorProto.parseFrom(file));
    }
    return files;
  }

  private static ServerReflectionRequest.Builder request() {
    return ServerReflectionRequest.newBuilder();
  }

  @Test
  void everyListedServiceIsDescribed() throws Exception {
    List<ServiceResponse> services =
        ask(request().setListServices("")).getListServicesResponse().getServiceList();
    assertThat(services)
        .extracting(ServiceResponse::getName)
        .contains("etcdserverpb.KV", "etcdserverpb.Watch", "kvorum.v1.Admin");
    for (ServiceResponse service : services) {
      assertThat(files(request().setFileContainingSymbol(service.getName()))).isNotEmpty();
    }
  }

  @Test
  void aSymbolsFileComesFirstAndWithAllItsImports() throws Exception {
    for (String symbol : List.of("Admin", "Admin.Reload", "Certificate")) {
      List<FileDescriptorProto> files =
          files(request().setFileContainingSymbol("kvorum.v1." + symbol));
      assertThat(files)
          .extracting(FileDescriptorProto::getName)
          .startsWith("kvorum/v1/admin.proto")
          .contains("google/api/annotations.proto")
          .containsAll(files.stream().flatMap(file -> file.getDependencyList().stream()).toList());
    }
    assertThat(files(request().setFileByFilename("mvccpb/kv.proto"))).hasSize(1);
  }

  @Test
  void extensionsAreFoundByTypeAndNumber() throws Exception {
    String type = "google.protobuf.MethodOptions";
    int number =
        ask(request().setAllExtensionNumbersOfType(type))
            .getAllExtensionNumbersResponse()
            .getExtensionNumber(0);
    var extension =
        ExtensionRequest.newBuilder().setContainingType(type).setExtensionNumber(number);
    assertThat(files(request().setFileContainingExtension(extension)).getFirst().getName())
        .isEqualTo("google/api/annotations.proto");
  }

  @Test
  void theEarlierVersionOfTheServiceListsTheSameServices() throws Exception {
    var method =
        ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
            .setFullMethodName("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")
            .build();
    var call = ClientCalls.blockingBidiStreamingCall(member.channel, method, CallOptions.DEFAULT);
    call.write(request().setListServices("").build(), 30, TimeUnit.SECONDS);
    assertThat(call.read(30, TimeUnit.SECONDS)).isEqualTo(ask(request().setListServices("")));
    call.halfClose();
  }

  @Test
  void aLargeRequestThatTheServiceWouldKeepIsRefused() {
    String name = "x".repeat(2 << 10);
    assertThatThrownBy(() -> ask(request().setFileByFilename(name)))
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "vs. 2048");
    var watch = HealthCheckRequest.newBuilder().setService(name).build();
    assertThatThrownBy(() -> HealthGrpc.newBlockingStub(member.channel).watch(watch).next())
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "vs. 2048");
  }

  @Test
  void theHealthOfAnUnknownServiceHasEtcdsError() {
    var check = HealthCheckRequest.newBuilder().setService("other").build();
    assertThatThrownBy(() -> HealthGrpc.newBlockingStub(member.channel).check(check))
        .hasMessage("NOT_FOUND: unknown service");
  }

  @Test
  void thePeerProtocolIsNotDescribed() throws Exception {
    assertThat(
            ask(request().setFileByFilename("kvorum/internal/peer.proto"))
                .getErrorResponse()
                .getErrorCode())
        .isEqualTo(Status.Code.NOT_FOUND.value());
  }
}
