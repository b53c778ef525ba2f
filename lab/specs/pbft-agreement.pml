/*
 * How four members agree on one batch although one of them lies, and although primaries are replaced meanwhile, as in
 * packages/consensus/src/pbft. The rules and what is left out are those of pbft_agreement.tla; there is one more view
 * here, so that an older batch could win over the one that was prepared last.
 *
 * BROKEN believes a view change without proofs.
 */

#ifndef VIEWS
#define VIEWS 3
#endif
/* The liar is the primary of the view with its number. */
#ifndef LIAR
#define LIAR 1
#endif

#define MEMBERS 4
#define FAULTY ((MEMBERS - 1) / 3)
#define QUORUM ((MEMBERS + FAULTY + 2) / 2)
/* Two batches, of which clients want either. */
#define NONE 0
#define BATCHES 2
#define at(m, v) ((m) * VIEWS + (v))
#define id _pid

/* What honest members have said. The places of the liar stay empty: it says everything. */
byte view[MEMBERS];
byte voted[MEMBERS * VIEWS];
byte prepared[MEMBERS * VIEWS];
bool changed[MEMBERS * VIEWS];
/* What an honest primary proposes. */
byte proposed[VIEWS];

#define says(what, m, v, b) (m != LIAR && what[at(m, v)] == b)
#define count(what, v, b) \
  (says(what, 0, v, b) + says(what, 1, v, b) + says(what, 2, v, b) + says(what, 3, v, b) + 1)
#define isCertified(v, b) (count(voted, v, b) >= QUORUM)
#define isDecided(v, b) (count(prepared, v, b) >= QUORUM)

/*
 * Chooses view changes of the liar and of two others, and leaves in `b` what a view must begin with: what was prepared
 * last, or NONE if the primary is free. `isBegun` is false if these members have not given up the view before.
 * Without `own`, the primary is the liar.
 */
inline begin(v, own) {
  b = NONE;
  select(w : 0 .. MEMBERS - 1);
  isBegun = w != LIAR && w != own;
  m = 0;
  do
  :: m < MEMBERS ->
     if
     :: m != LIAR && m != w -> isBegun = isBegun && changed[at(m, v)]
     :: else
     fi;
     m++
  :: else -> break
  od;
  if
  :: isBegun ->
     out = w;
     w = 0;
     do
     :: w < v ->
        m = 0;
        do
        :: m < MEMBERS ->
           if
           :: m != LIAR && m != out && prepared[at(m, w)] != NONE -> b = prepared[at(m, w)]
           :: else
           fi;
           m++
        :: else -> break
        od;
        /* What the liar can prove, or claims all the same. */
        if
        :: true
#ifdef BROKEN
        :: b = 1
        :: b = 2
#else
        :: isCertified(w, 1) -> b = 1
        :: isCertified(w, 2) -> b = 2
#endif
        fi;
        w++
     :: else -> break
     od
  :: else
  fi;
  m = 0;
  w = 0;
  out = 0
}

inline choose() {
  if
  :: b == NONE -> select(b : 1 .. BATCHES)
  :: else
  fi
}

inline vote(v) {
  view[id] = v;
  voted[at(id, v)] = b
}

inline prepare(v) {
  prepared[at(id, v)] = voted[at(id, v)];
  /* Agreement: no two batches are decided, whatever the views. */
  m = 0;
  w = 0;
  do
  :: w < VIEWS ->
     m = m | isDecided(w, 1) | (isDecided(w, 2) << 1);
     w++
  :: else -> break
  od;
  assert(m != 3);
  m = 0;
  w = 0
}

active [MEMBERS] proctype Member() {
  byte v, b, w, m, out;
  bool isBegun;
end:
  do
  :: atomic {
       id != LIAR;
       select(v : view[id] .. VIEWS - 1);
       if
       /* An honest primary proposes once. */
       :: v % MEMBERS == id && proposed[v] == NONE ->
          isBegun = true;
          if
          :: v > 0 -> begin(v, id)
          :: else
          fi;
          if
          :: isBegun -> choose(); proposed[v] = b
          :: else
          fi
       :: v % MEMBERS != LIAR && proposed[v] != NONE && voted[at(id, v)] == NONE ->
          b = proposed[v];
          vote(v)
       /* A liar can begin its view differently for each member. */
       :: v % MEMBERS == LIAR && voted[at(id, v)] == NONE ->
          isBegun = true;
          if
          :: v > 0 -> begin(v, LIAR)
          :: else
          fi;
          if
          :: isBegun -> choose(); vote(v)
          :: else
          fi
       :: v == view[id] && voted[at(id, v)] != NONE && prepared[at(id, v)] == NONE &&
          isCertified(v, voted[at(id, v)]) -> prepare(v)
       :: v > view[id] -> view[id] = v; changed[at(id, v)] = true
       :: else
       fi;
       v = 0;
       b = 0;
       isBegun = false
     }
  od
}
