package io.kvorum.server.auth;

import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tokens of 15 random letters, two dots and the log index of the log-in. Each member keeps them in memory, up to {@value #TOKENS_MAX}; the user with the most tokens loses those that end first. Each
 * use on a member renews the time there.
 */
public final class SimpleTokens implements Tokens, TokenEvents {
  static final int TOKENS_MAX = 100_000;

  private static final int PREFIX_LENGTH = 16;
  private static final int EVICTED_AT_ONCE = 8;

  /** A token changes its place in the order at most once in this time, so that most uses take no lock. */
  private static final long REORDER_NANOS = 250_000_000;

  private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

  private final Map<String, Token> tokens = new ConcurrentHashMap<>();

  /** Each user's tokens, the least recently used first. No set is empty. The monitor guards this, and the changes of {@link #tokens}. */
  private final Map<String, SequencedSet<Token>> byUser = new HashMap<>();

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
    private final String text;
    private final Account owner;

    /** When it was last used. */
    private volatile long used;

    Token(String text, Account owner, long used) {
      this.text = text;
      this.owner = owner;
      this.used = used;
    }

    String user() {
      return owner.client().user();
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
    if (now / REORDER_NANOS != found.used / REORDER_NANOS) {
      moveToEnd(found);
    }
    found.used = now;
    return Caller.of(found.user(), revision);
  }

  private synchronized void moveToEnd(Token token) {
    if (tokens.get(token.text) == token) {
      byUser.get(token.user()).addLast(token);
    }
  }

  @Override
  public long knownFrom(String token) {
    int dot = token.lastIndexOf('.');
    if (dot != PREFIX_LENGTH) {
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
    StringBuilder letters = new StringBuilder(PREFIX_LENGTH);
    for (int i = 0; i < PREFIX_LENGTH - 1; i++) {
      letters.append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
    }
    // etcd rejects a token with two dots at once. With one, it would hold each call until its own log reached the index, so a client that goes back to etcd would never log in again.
    return letters.append('.').toString();
  }

  @Override
  public String sign(String user, long revision, String replicated) {
    return replicated;
  }

  @Override
  public synchronized void issued(String user, String token) {
    if (knownFrom(token) <= ended) {
      return;
    }
    Account owner = ledger.account(Client.ofUser(user));
    // More than one token ends only while a user is above its share, as after the shares were turned on.
    for (int i = 0; i < EVICTED_AT_ONCE && !pool.admits(owner, 1); i++) {
      end(oldestOfLargestHolder());
    }
    Token added = new Token(token, owner, nanoClock.getAsLong());
    if (tokens.putIfAbsent(token, added) == null) {
      byUser.computeIfAbsent(user, _ -> new LinkedHashSet<>()).add(added);
      pool.take(owner, 1);
    }
  }

  private Token oldestOfLargestHolder() {
    long now = nanoClock.getAsLong();
    Comparator<SequencedSet<Token>> bySize = Comparator.comparingInt(SequencedSet::size);
    return Collections.max(byUser.values(), bySize.thenComparingLong(held -> now - held.getFirst().used)).getFirst();
  }

  private synchronized void end(Token token) {
    if (tokens.remove(token.text, token)) {
      SequencedSet<Token> held = byUser.get(token.user());
      held.remove(token);
      if (held.isEmpty()) {
        byUser.remove(token.user());
      }
      pool.release(token.owner, 1);
    }
  }

  @Override
  public synchronized void userChanged(String user) {
    if (byUser.containsKey(user)) {
      List.copyOf(byUser.get(user)).forEach(this::end);
    }
  }

  @Override
  public void allEnd() {
    tokens.values().forEach(this::end);
  }

  @Override
  public void sweep() {
    long now = nanoClock.getAsLong();
    tokens.values().stream().filter(token -> now - token.used >= ttlNanos).forEach(this::end);
  }
}
