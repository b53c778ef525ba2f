/*
 * How the members of a Raft cluster elect a leader, as in packages/consensus/src/raft/raft-node.ts. The rules and
 * what is left out are those of raft_election.tla; the bounds are larger here.
 *
 * BROKEN lets a vote leave before it is on disk.
 */

#ifndef TERMS
#define TERMS 2
#endif
#ifndef CRASHES
#define CRASHES 1
#endif

#define NODES 3
#define MAJORITY (NODES / 2 + 1)
/* Nodes 0 and 1 have the last entry that is committed. */
#define lastTerm(n) (n < MAJORITY)
#define at(n, t) ((n) * (TERMS + 1) + (t))
#define NOBODY NODES

mtype = { follower, candidate, leader };

/* In memory. */
byte term[NODES], vote[NODES] = NOBODY, votes[NODES];
mtype role[NODES] = follower;

/* What survives a crash. */
byte diskTerm[NODES], diskVote[NODES] = NOBODY;

/* Messages stay on their way for ever: requests by sender and term, votes as sets of voters by receiver and term. */
bool asked[NODES * (TERMS + 1)];
byte granted[NODES * (TERMS + 1)];
/* Votes that leave when they are on disk: for whom, by voter and term. */
byte waiting[NODES * (TERMS + 1)] = NOBODY;

byte led[TERMS + 1] = NOBODY;
byte crashes;

inline promise(n, to) {
#ifdef BROKEN
  granted[at(to, term[n])] = granted[at(to, term[n])] | (1 << n);
#else
  waiting[at(n, term[n])] = to;
#endif
}

inline follow(n, t) {
  term[n] = t;
  vote[n] = NOBODY;
  role[n] = follower;
  votes[n] = 0
}

inline campaign(n) {
  follow(n, term[n] + 1);
  vote[n] = n;
  role[n] = candidate;
  asked[at(n, term[n])] = true;
  promise(n, n)
}

/* A later term ends what a node did in its own, whether it votes or not. */
inline answer(n, from, t) {
  if
  :: t > term[n] -> follow(n, t)
  :: else
  fi;
  if
  :: vote[n] == NOBODY && lastTerm(from) >= lastTerm(n) ->
     vote[n] = from;
     promise(n, from)
  :: else
  fi
}

inline save(n) {
  diskTerm[n] = term[n];
  diskVote[n] = vote[n];
  t = 0;
  do
  :: t <= TERMS ->
     if
     :: waiting[at(n, t)] != NOBODY ->
        granted[at(waiting[at(n, t)], t)] = granted[at(waiting[at(n, t)], t)] | (1 << n);
        waiting[at(n, t)] = NOBODY
     :: else
     fi;
     t++
  :: else -> break
  od;
  t = 0
}

inline count(n, from) {
  votes[n] = votes[n] | (1 << from);
  if
  :: (votes[n] & 1) + ((votes[n] >> 1) & 1) + ((votes[n] >> 2) & 1) >= MAJORITY ->
     role[n] = leader;
     /* Election safety, and leader completeness for the entry that is committed. */
     assert(led[term[n]] == NOBODY || led[term[n]] == n);
     assert(lastTerm(n) == 1);
     led[term[n]] = n
  :: else
  fi
}

inline crash(n) {
  crashes++;
  follow(n, diskTerm[n]);
  vote[n] = diskVote[n];
  t = 0;
  do
  :: t <= TERMS -> waiting[at(n, t)] = NOBODY; t++
  :: else -> break
  od;
  t = 0
}

active [NODES] proctype Node() {
  byte from, t;
end:
  do
  :: d_step { role[_pid] != leader && term[_pid] < TERMS -> campaign(_pid) }
  :: d_step { diskTerm[_pid] != term[_pid] || diskVote[_pid] != vote[_pid] -> save(_pid) }
  :: d_step { crashes < CRASHES -> crash(_pid) }
  :: atomic {
       select(from : 0 .. NODES - 1);
       if
       :: from != _pid ->
          select(t : 1 .. TERMS);
          if
          :: asked[at(from, t)] && t >= term[_pid] -> answer(_pid, from, t)
          :: else
          fi
       :: else
       fi;
       if
       :: role[_pid] == candidate && (granted[at(_pid, term[_pid])] >> from) & 1 -> count(_pid, from)
       :: else
       fi;
       from = 0;
       t = 0
     }
  od
}
