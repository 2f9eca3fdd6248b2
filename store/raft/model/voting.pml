/*
 * Voting and repair, as in Election, RaftLog and LogAgreement. check.sh runs this model with Spin.
 *
 * An election is one step, and a member applies what it knows to be committed. A fault takes the end of a
 * member's log. Its files then show that something is lost, but not how much: they may also have forgotten
 * terms, votes and commits. The model checks these guarantees of docs/reliability.md:
 *
 *   ONE_LEADER     A term has at most one leader.
 *   ONE_HISTORY    No two leaders commit different entries at one index, unless no voter has the first one.
 *   KNOWN_COMMIT   A new leader has every entry that a running voter knows to be committed.
 *   DURABLE        A new leader lacks a committed entry only if no voter has it. A voter does not count if
 *                  the leader has no trace of it, as a voter, as a learner or in a pending change. An entry
 *                  that a later leader has committed is safe only together with that leader's first entry.
 *   PROGRESS       If all members run, and a voter has every committed entry, one of them can win. That does
 *                  not hold if a member that is no voter has a later entry than all voters.
 *
 * The search does not go on after a loss that these guarantees allow. Each option NO_... removes one rule.
 */
#define N 3
#ifndef LEN
#define LEN 3
#endif
#ifndef TERMS
#define TERMS 3
#endif
#ifndef FAULTS
#define FAULTS 2
#endif
/* The first voters and learners as bit sets, and whether the membership changes. */
#ifndef VOTERS
#define VOTERS 7
#endif
#ifndef LEARNERS
#define LEARNERS 0
#endif
#ifndef CHANGES
#define CHANGES 0
#endif
/* With 1, a fault may also leave no evidence. Only KNOWN_COMMIT holds then. */
#ifndef SILENT
#define SILENT 0
#endif

#define AT(n, i) ((n) * LEN + (i) - 1)
#define TERM(n, i) ((i) == 0 -> 1 : entryTerm[AT(n, i)])
#define LAST(n) TERM(n, size[n])
#define IN(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (IN(set, 0) + IN(set, 1) + IN(set, 2))
#define MAJORITY(some, all) (2 * COUNT(some) > COUNT(all))
#define HAS(n, i, t) (size[n] >= (i) && TERM(n, i) == (t))
#define HAS_COMMITTED(n, i) ((i) == 0 || HAS(n, i, committedTerm[i]))
#define HOLDERS(i, t) (HAS(0, i, t) | (HAS(1, i, t) << 1) | (HAS(2, i, t) << 2))
#define UP_TO_DATE(c, v) (LAST(c) > LAST(v) || (LAST(c) == LAST(v) && size[c] >= size[v]))
#define GUARANTEE(name, holds) if :: !(holds) -> printf(name); assert(false) :: else fi

/* A member with a lost term is in doubt, and follows only leaders of later terms. */
byte term[N] = 1, lostTerm[N], size[N], commit[N], match[N * N];
/* The highest index that a member's files know to be committed. It can lie beyond its log. */
byte known[N];
/* The membership that a member has applied, and the voters after its pending change. */
byte voters[N] = VOTERS, learners[N] = LEARNERS, next[N] = VOTERS;
byte entryTerm[N * LEN], entryVoters[N * LEN];
bool leads[N] = {1, 0, 0};

/* What has really happened. */
byte committed, committedTerm[LEN + 1], committedIn[LEN + 1], newest = VOTERS, faults, ledTerms = 2;
/* The members' clocks agree, and an election takes at least one of their units. */
byte clock = 1;
bool over;

hidden byte j, k, agree, doubt, needed, veto, top, ok, some;

inline refresh(n) {
  voters[n] = VOTERS; next[n] = VOTERS; learners[n] = LEARNERS;
  for (j : 1 .. LEN) {
    if
    :: j > size[n] -> entryTerm[AT(n, j)] = 0; entryVoters[AT(n, j)] = 0
    :: j <= size[n] && entryVoters[AT(n, j)] ->
      /* Of two changes in a log, the earlier one is committed. */
      voters[n] = (j <= commit[n] -> entryVoters[AT(n, j)] : next[n]); next[n] = entryVoters[AT(n, j)];
      learners[n] = learners[n] & ~voters[n]
    :: else
    fi
  };
  known[n] = (commit[n] > known[n] -> commit[n] : known[n])
}

inline follow(n, t) { term[n] = t; leads[n] = false; match[n * N] = 0; match[n * N + 1] = 0; match[n * N + 2] = 0 }

inline append(n, change) {
  size[n]++; entryTerm[AT(n, size[n])] = term[n]; entryVoters[AT(n, size[n])] = change; match[n * N + n] = size[n];
  lostTerm[n] = 0; refresh(n)
}

/* Sets ok if the candidate wins when it reaches these members, and agree to those that vote for it. */
inline wins(c, reached) {
  agree = 0; doubt = 0; veto = false; top = 0;
  for (j : 0 .. N - 1) {
    if
    :: IN(reached & (voters[c] | next[c] | learners[c]), j) ->
      top = (term[j] > top -> term[j] : top);
#ifdef NO_KNOWN_COMMIT
      ok = HAS_COMMITTED(c, commit[j]);
#else
      ok = HAS_COMMITTED(c, known[j]);
#endif
#ifndef NO_VETO
      veto = veto || !ok;
#endif
      agree = agree | ((ok && UP_TO_DATE(c, j)) << j);
#ifndef NO_DOUBT
      doubt = doubt | ((lostTerm[j] != 0) << j);
#endif
    :: else
    fi
  };
  needed = voters[c];
#ifndef NO_PENDING_VOTER
  needed = needed | next[c];
#endif
#ifndef NO_LEARNERS
  needed = (MAJORITY(doubt & voters[c], voters[c]) || MAJORITY(doubt & next[c], next[c]) -> needed | learners[c] : needed);
#endif
  ok = MAJORITY(agree & ~doubt & voters[c], voters[c]);
#ifndef NO_UNANIMITY
  ok = ok || ((agree & needed) == needed && COUNT(needed) > 1);
#endif
  ok = ok && !veto && IN(agree & voters[c], c)
}

inline elect(c, reached) {
  d_step {
    !leads[c] && IN(reached, c) -> wins(c, reached);
    if
    :: ok && top < TERMS ->
      top++;
      for (k : 0 .. N - 1) { if :: IN(agree, k) -> follow(k, top) :: else fi };
      printf("member %d leads term %d\n", c, top);
      GUARANTEE("ONE_LEADER\n", SILENT || !IN(ledTerms, top));
      over = IN(ledTerms, top);
      leads[c] = true; ledTerms = ledTerms | (1 << top); clock++;
      for (k : 0 .. N - 1) { GUARANTEE("KNOWN_COMMIT\n", !IN(reached & voters[c], k) || HAS_COMMITTED(c, known[k])) };
      for (k : 1 .. committed) {
        if
        :: top > committedIn[k] && !HAS_COMMITTED(c, k) ->
          GUARANTEE("DURABLE\n", SILENT || committedTerm[k] != committedIn[k] || (HOLDERS(k, committedTerm[k]) & newest & (voters[c] | next[c] | learners[c])) == 0);
          over = true
        :: else
        fi
      };
      skip
    :: else
    fi
  }
}

/* The leader sends one more entry, and its commit index. */
inline replicate(l, f) {
  d_step {
    leads[l] && l != f && term[f] <= term[l] && lostTerm[f] < term[l] && IN(voters[l] | learners[l], f) ->
    follow(f, term[l]);
    k = 0;
    do :: k < size[l] && HAS(f, k + 1, TERM(l, k + 1)) -> k++ :: else -> break od;
    if
    :: k < size[l] ->
      k++; size[f] = k; entryTerm[AT(f, k)] = entryTerm[AT(l, k)]; entryVoters[AT(f, k)] = entryVoters[AT(l, k)];
      lostTerm[f] = (LAST(f) > lostTerm[f] -> 0 : lostTerm[f])
    :: else
    fi;
    printf("member %d matches %d up to entry %d\n", f, l, k);
    match[l * N + f] = k; k = (commit[l] < k -> commit[l] : k); commit[f] = (k > commit[f] -> k : commit[f]); refresh(f)
  }
}

inline advance(l) {
  d_step {
    leads[l] && commit[l] < size[l] ->
    for (k : 1 .. LEN) {
      agree = (match[l * N] >= k) | ((match[l * N + 1] >= k) << 1) | ((match[l * N + 2] >= k) << 2);
      if
      :: k > commit[l] && HAS(l, k, term[l]) && MAJORITY(agree & voters[l], voters[l]) ->
        commit[l] = k; refresh(l); printf("member %d commits entry %d\n", l, k);
        j = (k < committed -> k : committed);
        if
        :: !HAS_COMMITTED(l, j) ->
          /* The cluster goes on with the entry of the later term. */
          top = (TERM(l, j) < committedTerm[j] -> TERM(l, j) : committedTerm[j]);
          GUARANTEE("ONE_HISTORY\n", SILENT || (HOLDERS(j, top) & newest) == 0);
          over = true
        :: else
        fi;
        do
        :: k > committed -> committed++; committedTerm[committed] = TERM(l, committed); committedIn[committed] = term[l]; newest = voters[l]
        :: else -> break
        od;
        skip
      :: else
      fi
    };
    skip
  }
}

/* A voter learns a commit from the responses to its pre-vote, and passes it on with its requests. */
#define ASKS(n, m) (IN(voters[n], n) && IN(voters[n] | next[n] | learners[n], m))
#ifdef NO_COMMIT_IN_REQUEST
#define HEARS(n, m) ASKS(n, m)
#else
#define HEARS(n, m) (IN(voters[n], n) -> ASKS(n, m) : ASKS(m, n) || (ASKS(3 - n - m, n) && ASKS(3 - n - m, m)))
#endif
#define LEARNS(n, m) (CHANGES && !leads[n] && HEARS(n, m) && known[m] > commit[n] && HAS_COMMITTED(n, known[m]))

inline learn(n, m) {
  d_step { LEARNS(n, m) -> commit[n] = known[m]; term[n] = (term[m] > term[n] -> term[m] : term[n]); refresh(n) }
}

/*
 * The member starts with so many entries, and its other directory knows the commits up to this index.
 * The clock gives it a term above all that it may have forgotten, because no member's term runs ahead of it.
 */
inline lose(n, kept, remembered) {
  d_step {
    faults < FAULTS && kept < size[n] -> faults++; printf("member %d starts on a WAL that ends at entry %d\n", n, kept);
    size[n] = kept; commit[n] = (commit[n] > kept -> kept : commit[n]); known[n] = (known[n] > remembered -> remembered : known[n]);
#if defined(NO_NEW_TERM)
    lostTerm[n] = LAST(n);
#elif defined(NO_TERM_BOUND)
    lostTerm[n] = (clock > LAST(n) -> clock : LAST(n) + 1);
#else
    lostTerm[n] = clock;
#endif
    follow(n, lostTerm[n]); refresh(n)
  }
}

/* Both directories go back to the same moment. */
inline loseSilently(n, kept) {
  d_step {
    SILENT && faults < FAULTS && kept < size[n] -> faults++; printf("member %d goes back to entry %d\n", n, kept);
    size[n] = kept; commit[n] = (commit[n] > kept -> kept : commit[n]); known[n] = commit[n]; follow(n, term[n]); refresh(n)
  }
}

/* Removes a voter, or adds a member that has never been one. */
#define WAS_VOTER(l, m) IN(VOTERS | entryVoters[AT(l, 1)] | entryVoters[AT(l, 2)], m)
inline change(l, m) {
  d_step {
    (CHANGES && leads[l] && l != m && size[l] < LEN && next[l] == voters[l] && TERM(l, commit[l]) == term[l]
    && (IN(voters[l], m) || !WAS_VOTER(l, m))) ->
    printf("member %d appends the voters %d\n", l, voters[l] ^ (1 << m)); append(l, voters[l] ^ (1 << m))
  }
}

#define IS_VOTER(n) (IN(newest, n) && IN(voters[n], n))
#define IS_BEST(c) (UP_TO_DATE(c, 0) && UP_TO_DATE(c, 1) && UP_TO_DATE(c, 2) && HAS_COMMITTED(c, committed))
#define KNOWN(i) (known[0] >= (i) || known[1] >= (i) || known[2] >= (i))
/* This member has the best log, and it is a voter, or some member knows the commit that makes it one. */
#define COULD_LEAD(c) (IS_BEST(c) && IN(newest, c) && COUNT(voters[c]) > 1 && (IN(voters[c], c) || (KNOWN(committed) && IN(LEARNERS, c))))

inline progress() {
  d_step {
    (!SILENT && (COULD_LEAD(0) || COULD_LEAD(1) || COULD_LEAD(2))
    && !(leads[0] || leads[1] || leads[2] || LEARNS(0, 1) || LEARNS(0, 2) || LEARNS(1, 0) || LEARNS(1, 2) || LEARNS(2, 0) || LEARNS(2, 1))) ->
    some = false;
    for (k : 0 .. N - 1) { wins(k, 7); some = some || ok };
    GUARANTEE("PROGRESS\n", some);
    skip
  }
}

active[N] proctype member() provided (!over) {
  do
  :: elect(_pid, 1 << _pid)
  :: elect(_pid, 3) :: elect(_pid, 5) :: elect(_pid, 6) :: elect(_pid, 7)
  :: d_step { leads[_pid] && size[_pid] < LEN -> printf("member %d appends a write\n", _pid); append(_pid, 0) }
  :: change(_pid, 0) :: change(_pid, 1) :: change(_pid, 2)
  :: replicate(_pid, 0) :: replicate(_pid, 1) :: replicate(_pid, 2)
  :: advance(_pid)
  :: learn(_pid, (_pid + 1) % N) :: learn(_pid, (_pid + 2) % N)
  :: lose(_pid, 0, 0) :: lose(_pid, 1, 1) :: lose(_pid, 2, 2)
  :: lose(_pid, 0, LEN) :: lose(_pid, 1, LEN) :: lose(_pid, 2, LEN)
  :: loseSilently(_pid, 0) :: loseSilently(_pid, 1)
  :: progress()
  od
}
