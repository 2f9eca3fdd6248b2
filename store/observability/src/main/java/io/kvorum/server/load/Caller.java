package io.kvorum.server.load;

import io.grpc.Attributes;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;

/**
 * Who made a call. A connection keeps its latest caller, so that most calls allocate none of this.
 *
 * @param origin the client as far as the connection tells: the certificate's name, or the address
 * @param remote the address with its port
 * @param attributes those of the connection, and the account
 */
record Caller(Account account, Client origin, String remote, Attributes attributes) {
  static Caller of(Ledger ledger, CallOrigin call, Attributes connection) {
    Account origin = ledger.account(clientOf(call));
    return of(origin, origin.client(), call.address(), connection);
  }

  static Client clientOf(CallOrigin call) {
    String name = AccessInterceptor.commonName(call.certificate());
    return name == null ? Client.at(call.address()) : Client.ofUser(name);
  }

  private static Caller of(Account account, Client origin, String remote, Attributes connection) {
    return new Caller(
        account, origin, remote, connection.toBuilder().set(Account.KEY, account).build());
  }

  /** Returns the caller with a user's token on the same connection, or the origin for no user. */
  Caller as(Ledger ledger, String user) {
    if (user.isEmpty() ? client().equals(origin) : client().user().equals(user)) {
      return this;
    }
    return of(
        ledger.account(user.isEmpty() ? origin : Client.ofUser(user)), origin, remote, attributes);
  }

  Client client() {
    return account.client();
  }

  LoadClient toProto() {
    return LoadClient.newBuilder()
        .setUser(client().user())
        .setAddress(Client.at(remote).address())
        .build();
  }
}
