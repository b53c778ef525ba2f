/*
 * How the leaders of a Raft cluster replicate and commit entries. The rules and what is left out are those of raft_log.tla.
 *
 * BROKEN lets a leader commit an entry of an earlier term by counting copies.
 */

#define NODES 3
#define MAJORITY 2

/* A log is a number with three bits for the term of each entry, the first entry lowest. */
#define entry(entries, i) (((entries) >> (3 * ((i) - 1))) & 7)
#define upTo(entries, i) ((entries) & ((1 << (3 * (i))) - 1))
#define length(entries) (((entries) > 0) + ((entries) > 7) + ((entries) > 63))
#define lastTerm(entries) ((entries) > 63 -> (entries) >> 6 : ((entries) > 7 -> (entries) >> 3 : (entries)))
#define shares(one, other, i) (upTo(one, i) == upTo(other, i))
#define at(t, n) ((t) * NODES + (n))

#define isUpToDate(n, voter) (lastTerm(log[n]) > lastTerm(log[voter]) || \
  (lastTerm(log[n]) == lastTerm(log[voter]) && length(log[n]) >= length(log[voter])))
#define mayElect(n, voter) (latest < TERMS && isUpToDate(n, voter))
#define isCopied(t, i) ((match[at(t, 0)] >= i) + (match[at(t, 1)] >= i) + (match[at(t, 2)] >= i) >= MAJORITY)
#ifdef BROKEN
#define commits(t, i) isCopied(t, i)
#else
#define commits(t, i) (isCopied(t, i) && entry(sent[t], i) == t)
#endif

byte term[NODES], latest;
short log[NODES];
/* For each term: its leader, the log of that leader, and how much of it each node has confirmed. */
byte leader[TERMS + 1] = NODES;
short sent[TERMS + 1];
byte match[(TERMS + 1) * NODES];

hidden byte j, k, u;

inline check() {
  for (j : 1 .. ENTRIES) {
    for (k : 0 .. NODES - 1) {
      u = (k + 1) % NODES;
      assert(entry(log[k], j) == 0 || entry(log[k], j) != entry(log[u], j) || shares(log[k], log[u], j))
    }
    for (k : 1 .. latest) {
      if
      :: commits(k, j) ->
         for (u : k .. latest) { assert(shares(sent[u], sent[k], j)) }
         assert(shares(log[0], sent[k], j) + shares(log[1], sent[k], j) + shares(log[2], sent[k], j) >= MAJORITY)
      :: else
      fi
    }
  }
  skip
}

inline elect(n, voter) {
  latest++;
  term[n] = latest;
  term[voter] = latest;
  leader[latest] = n;
  sent[latest] = log[n];
  match[at(latest, n)] = length(log[n]);
  check()
}

inline propose(n) {
  log[n] = log[n] | (term[n] << (3 * length(log[n])));
  sent[term[n]] = log[n];
  match[at(term[n], n)]++;
  check()
}

inline accept(n, t, i) {
  term[n] = t;
  if
  :: entry(log[n], i) != entry(sent[t], i) -> log[n] = upTo(log[n], i - 1) | (entry(sent[t], i) << (3 * (i - 1)))
  :: else
  fi;
  match[at(t, n)] = (match[at(t, n)] > i -> match[at(t, n)] : i);
  check()
}

active [NODES] proctype Node() {
  byte t, i;
end:
  do
  :: d_step { mayElect(_pid, (_pid + 1) % NODES) -> elect(_pid, (_pid + 1) % NODES) }
  :: d_step { mayElect(_pid, (_pid + 2) % NODES) -> elect(_pid, (_pid + 2) % NODES) }
  :: d_step { leader[term[_pid]] == _pid && length(log[_pid]) < ENTRIES -> propose(_pid) }
  :: atomic {
       select(t : 1 .. TERMS);
       select(i : 1 .. ENTRIES);
       if
       :: leader[t] != _pid && t >= term[_pid] && i <= length(sent[t]) &&
          (i == 1 || entry(log[_pid], i - 1) == entry(sent[t], i - 1)) -> d_step { accept(_pid, t, i) }
       :: else
       fi;
       t = 0;
       i = 0
     }
  od
}
