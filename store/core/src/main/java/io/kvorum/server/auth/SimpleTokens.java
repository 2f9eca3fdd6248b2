package io.kvorum.server.auth;

import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Tokens of 16 random letters and the log index of the log-in. Each member keeps them in memory, up to {@value #TOKENS_MAX}; the user with the most tokens loses those that end first. Each
 * use on a member renews the time there.
 */
public final class SimpleTokens implements Tokens, TokenEvents {
  static final int TOKENS_MAX = 100_000;

  private static final int LETTERS = 16;
  private static final int EVICTED_AT_ONCE = 8;
  private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

  private final Map<String, Token> tokens = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;
  private final long ttlNanos;
  private final Random random;
  private final long ended;
  private final Ledger ledger;
  private final Pool pool;

  /**
   * @param nanoClock monotonic
   * @param ttlSeconds time to live since the last use
   * @param random cannot be foreseen by anybody
   * @param ended log-ins up to this log index are over: they were in the log before this process was
   */
  public SimpleTokens(LongSupplier nanoClock, long ttlSeconds, Random random, long ended) {
    this(new Ledger(), nanoClock, ttlSeconds, random, ended);
  }

  /** As the other constructor, with the ledger in which the tokens count. */
  public SimpleTokens(Ledger ledger, LongSupplier nanoClock, long ttlSeconds, Random random, long ended) {
    this(ledger, nanoClock, ttlSeconds, random, ended, TOKENS_MAX);
  }

  SimpleTokens(Ledger ledger, LongSupplier nanoClock, long ttlSeconds, Random random, long ended, int tokensMax) {
    this.ended = ended;
    this.nanoClock = nanoClock;
    this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    this.random = random;
    this.ledger = ledger;
    long shared = Math.min(tokensMax, MemoryShares.ofProcess().tokens());
    this.pool = ledger.pool(Resource.TOKENS, () -> ledger.isEnforced() ? shared : tokensMax);
  }

  private static final class Token {
    private final Account owner;

    /** When it was last used. */
    private volatile long used;

    Token(Account owner, long used) {
      this.owner = owner;
      this.used = used;
    }
  }

  int size() {
    return tokens.size();
  }

  @Override
  public Caller resolve(String token, long revision) {
    Token found = tokens.get(token);
    long now = nanoClock.getAsLong();
    if (found == null || now - found.used >= ttlNanos) {
      return Caller.INVALID;
    }
    found.used = now;
    return Caller.of(found.owner.client().user(), revision);
  }

  @Override
  public long knownFrom(String token) {
    int dot = token.lastIndexOf('.');
    if (dot != LETTERS) {
      return 0;
    }
    try {
      return Math.max(0, Long.parseLong(token, dot + 1, token.length(), 10));
    } catch (NumberFormatException notOurs) {
      return 0;
    }
  }

  @Override
  public String random() {
    StringBuilder letters = new StringBuilder(LETTERS);
    for (int i = 0; i < LETTERS; i++) {
      letters.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
    }
    return letters.toString();
  }

  @Override
  public String sign(String user, long revision, String replicated) {
    return replicated;
  }

  @Override
  public void issued(String user, String token) {
    if (knownFrom(token) <= ended) {
      return;
    }
    Account owner = ledger.account(Client.ofUser(user));
    if (!pool.admits(owner, 1)) {
      makeRoom();
    }
    if (tokens.putIfAbsent(token, new Token(owner, nanoClock.getAsLong())) == null) {
      pool.take(owner, 1);
    }
  }

  /** Ends the older tokens of the users who hold at least half as many as the largest holder. */
  private void makeRoom() {
    long most = tokens.values().stream().mapToLong(token -> token.owner.held(Resource.TOKENS)).max().orElse(0);
    long now = nanoClock.getAsLong();
    record Idle(String token, long nanos) {}
    List<Idle> candidates =
        tokens.entrySet().stream()
            .filter(entry -> 2 * entry.getValue().owner.held(Resource.TOKENS) >= most)
            .map(entry -> new Idle(entry.getKey(), now - entry.getValue().used))
            .sorted(Comparator.comparingLong(Idle::nanos).reversed())
            .toList();
    candidates.stream().limit(Math.ceilDiv(candidates.size(), EVICTED_AT_ONCE)).map(Idle::token).forEach(this::end);
  }

  private void end(String token) {
    Token removed = tokens.remove(token);
    if (removed != null) {
      pool.release(removed.owner, 1);
    }
  }

  private void endIf(Predicate<Token> condition) {
    tokens.entrySet().stream().filter(entry -> condition.test(entry.getValue())).map(Map.Entry::getKey).forEach(this::end);
  }

  @Override
  public void userChanged(String user) {
    endIf(token -> token.owner.client().user().equals(user));
  }

  @Override
  public void allEnd() {
    endIf(_ -> true);
  }

  @Override
  public void sweep() {
    long now = nanoClock.getAsLong();
    endIf(token -> now - token.used >= ttlNanos);
  }
}
