package io.kvorum.operator.shared.store;

import java.util.List;

/** What the store has said about its quotas. */
public sealed interface QuotaState {
  /** No member has answered. */
  record Unknown() implements QuotaState {}

  /** The members' version has no quotas. */
  record Unsupported() implements QuotaState {}

  /**
   * The store's quotas.
   *
   * @param failure why a change has failed the last time, or empty
   * @param mayChange false for some seconds after a failure, so that a refused change does not take
   *     every reconcile
   */
  record Listed(List<Quota> quotas, String failure, boolean mayChange) implements QuotaState {
    public Listed {
      quotas = List.copyOf(quotas);
    }
  }
}
