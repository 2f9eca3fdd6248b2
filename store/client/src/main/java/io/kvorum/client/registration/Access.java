package io.kvorum.client.registration;

/** What a registrant does with its keys. It depends on the value and on the user's permissions. */
enum Access {
  /** It reads and writes all {@link InstanceKeys}, and so it obeys overrides. */
  ALL_KEYS,

  /** It reads and writes only its own key. */
  ONE_KEY,

  /** It only writes its own key, so it cannot notice when somebody changes that. */
  WRITE_ONLY
}
