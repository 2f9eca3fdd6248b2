package io.kvorum.server.runtime;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.reflection.ErrorResponse;
import io.kvorum.protocol.reflection.ExtensionNumberResponse;
import io.kvorum.protocol.reflection.ExtensionRequest;
import io.kvorum.protocol.reflection.FileDescriptorResponse;
import io.kvorum.protocol.reflection.ServerReflectionGrpc;
import io.kvorum.protocol.reflection.ServerReflectionRequest;
import io.kvorum.protocol.reflection.ServerReflectionResponse;
import io.kvorum.protocol.reflection.ServiceResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * gRPC server reflection, with which tools such as grpcurl need no .proto files. It describes the
 * public API and no data, so it needs no login.
 *
 * <p>gRPC's own implementation comes in grpc-services, which would also replace the round_robin
 * load balancer of every channel in the process, and bring a second copy of the health protocol.
 */
final class GrpcReflection
    implements ServerReflectionGrpc.AsyncService,
        io.kvorum.protocol.reflection.alpha.ServerReflectionGrpc.AsyncService {
  private final List<ServerServiceDefinition> services = new ArrayList<>();

  private GrpcReflection() {}

  /** Returns these services, followed by both versions of the service that describes them all. */
  static List<ServerServiceDefinition> addTo(List<ServerServiceDefinition> others) {
    GrpcReflection reflection = new GrpcReflection();
    reflection.services.addAll(others);
    reflection.services.add(ServerReflectionGrpc.bindService(reflection));
    reflection.services.add(
        io.kvorum.protocol.reflection.alpha.ServerReflectionGrpc.bindService(reflection));
    return List.copyOf(reflection.services);
  }

  /** The next request is read only when the client has taken the last response. */
  @Override
  public StreamObserver<ServerReflectionRequest> serverReflectionInfo(
      StreamObserver<ServerReflectionResponse> observer) {
    var responses = (ServerCallStreamObserver<ServerReflectionResponse>) observer;
    responses.disableAutoRequest();
    responses.setOnCancelHandler(() -> {});
    Call call = new Call(responses);
    responses.setOnReadyHandler(call::requestNext);
    call.requestNext();
    return call;
  }

  private final class Call implements StreamObserver<ServerReflectionRequest> {
    private final ServerCallStreamObserver<ServerReflectionResponse> responses;
    private boolean requested;

    Call(ServerCallStreamObserver<ServerReflectionResponse> responses) {
      this.responses = responses;
    }

    void requestNext() {
      if (!requested && responses.isReady()) {
        requested = true;
        responses.request(1);
      }
    }

    @Override
    public void onNext(ServerReflectionRequest request) {
      responses.onNext(respond(request));
      requested = false;
      requestNext();
    }

    @Override
    public void onError(Throwable cancelled) {
      // The call holds nothing that must be released.
    }

    @Override
    public void onCompleted() {
      responses.onCompleted();
    }
  }

  private ServerReflectionResponse respond(ServerReflectionRequest request) {
    ServerReflectionResponse.Builder response =
        switch (request.getMessageRequestCase()) {
          case LIST_SERVICES -> serviceList();
          case FILE_BY_FILENAME -> file(file -> file.getName().equals(request.getFileByFilename()));
          case FILE_CONTAINING_SYMBOL ->
              file(file -> declares(file, request.getFileContainingSymbol()));
          case FILE_CONTAINING_EXTENSION ->
              file(file -> declares(file, request.getFileContainingExtension()));
          case ALL_EXTENSION_NUMBERS_OF_TYPE ->
              extensionNumbers(request.getAllExtensionNumbersOfType());
          case MESSAGEREQUEST_NOT_SET -> error(Status.Code.INVALID_ARGUMENT, "empty request");
        };
    return response.setValidHost(request.getHost()).setOriginalRequest(request).build();
  }

  private ServerReflectionResponse.Builder serviceList() {
    ServerReflectionResponse.Builder response = ServerReflectionResponse.newBuilder();
    for (ServerServiceDefinition service : services) {
      response
          .getListServicesResponseBuilder()
          .addService(
              ServiceResponse.newBuilder().setName(service.getServiceDescriptor().getName()));
    }
    return response;
  }

  private ServerReflectionResponse.Builder file(Predicate<FileDescriptor> wanted) {
    Optional<FileDescriptor> found = files().filter(wanted).findFirst();
    if (found.isEmpty()) {
      return error(Status.Code.NOT_FOUND, "no such file, symbol or extension");
    }
    FileDescriptorResponse.Builder files = FileDescriptorResponse.newBuilder();
    withImports(found.get(), new LinkedHashSet<>())
        .forEach(file -> files.addFileDescriptorProto(file.toProto().toByteString()));
    return ServerReflectionResponse.newBuilder().setFileDescriptorResponse(files);
  }

  private ServerReflectionResponse.Builder extensionNumbers(String type) {
    if (files().noneMatch(file -> declares(file, type))) {
      return error(Status.Code.NOT_FOUND, "no such type");
    }
    List<Integer> numbers =
        files().flatMap(file -> extensions(file, type)).map(FieldDescriptor::getNumber).toList();
    return ServerReflectionResponse.newBuilder()
        .setAllExtensionNumbersResponse(
            ExtensionNumberResponse.newBuilder()
                .setBaseTypeName(type)
                .addAllExtensionNumber(numbers));
  }

  private static ServerReflectionResponse.Builder error(Status.Code code, String message) {
    return ServerReflectionResponse.newBuilder()
        .setErrorResponse(
            ErrorResponse.newBuilder().setErrorCode(code.value()).setErrorMessage(message));
  }

  /** Descriptors are loaded at the first request, which keeps them out of a member's start. */
  private Stream<FileDescriptor> files() {
    Set<FileDescriptor> files = new LinkedHashSet<>();
    for (ServerServiceDefinition service : services) {
      // KV and Watch are bound by hand and have no schema. They are in the same file as Lease.
      if (service.getServiceDescriptor().getSchemaDescriptor()
          instanceof ProtoFileDescriptorSupplier schema) {
        withImports(schema.getFileDescriptor(), files);
      }
    }
    return files.stream();
  }

  private static Set<FileDescriptor> withImports(FileDescriptor file, Set<FileDescriptor> files) {
    if (files.add(file)) {
      file.getDependencies().forEach(imported -> withImports(imported, files));
    }
    return files;
  }

  private static boolean declares(FileDescriptor file, String symbol) {
    return Stream.of(
            file.getServices().stream(),
            file.getServices().stream().flatMap(service -> service.getMethods().stream()),
            file.getEnumTypes().stream(),
            file.getExtensions().stream(),
            file.getMessageTypes().stream().flatMap(GrpcReflection::symbols))
        .<GenericDescriptor>flatMap(symbols -> symbols)
        .anyMatch(declared -> declared.getFullName().equals(symbol));
  }

  private static boolean declares(FileDescriptor file, ExtensionRequest extension) {
    return extensions(file, extension.getContainingType())
        .anyMatch(field -> field.getNumber() == extension.getExtensionNumber());
  }

  private static Stream<GenericDescriptor> symbols(Descriptor message) {
    return Stream.of(
            Stream.of(message),
            message.getFields().stream(),
            message.getEnumTypes().stream(),
            message.getNestedTypes().stream().flatMap(GrpcReflection::symbols))
        .flatMap(symbols -> symbols);
  }

  private static Stream<FieldDescriptor> extensions(FileDescriptor file, String type) {
    return file.getExtensions().stream()
        .filter(field -> field.getContainingType().getFullName().equals(type));
  }
}
