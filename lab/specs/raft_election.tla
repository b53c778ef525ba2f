---------------------------- MODULE raft_election ----------------------------
(***************************************************************************)
(* How the members of a Raft cluster elect a leader, as in                 *)
(* packages/consensus/src/raft/raft-node.ts (Ongaro and Ousterhout 2014,   *)
(* section 5.2 and 5.4.1).                                                 *)
(*                                                                         *)
(* Kept: terms, votes, the comparison of logs, majorities, and what has to *)
(* be on disk before a promise leaves. A message stays on its way for      *)
(* ever, so it can be late, repeated, reordered or lost.                   *)
(*                                                                         *)
(* Left out, because it only keeps nodes from doing what they may do here: *)
(* patience, pre-votes, the lease of a leader, rejections. Left out, and   *)
(* explored by `npm run lab -- explore` on the code itself: replication. The log  *)
(* of a node is the term of its last entry, and it stays the same. Changes *)
(* of members are left out altogether.                                     *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Node,
  Ahead,     \* The nodes with the last entry that is committed: a majority.
  TermMax,
  CrashesMax,
  Nobody,
  Broken     \* Whether a vote leaves before it is on disk.

VARIABLES
  term, vote, role, votes,  \* In memory.
  disk,                     \* The term and vote that survive a crash.
  waiting,                  \* Votes that leave when they are on disk.
  asked, granted,           \* Messages: requests for votes, and votes.
  led,                      \* Who has led in which term.
  crashes

vars == <<term, vote, role, votes, disk, waiting, asked, granted, led, crashes>>

Majority == Cardinality(Node) \div 2 + 1
LastTerm(n) == IF n \in Ahead THEN 1 ELSE 0

Init ==
  /\ term = [n \in Node |-> 0]
  /\ vote = [n \in Node |-> Nobody]
  /\ role = [n \in Node |-> "follower"]
  /\ votes = [n \in Node |-> {}]
  /\ disk = [n \in Node |-> [term |-> 0, vote |-> Nobody]]
  /\ waiting = [n \in Node |-> {}]
  /\ asked = {}
  /\ granted = {}
  /\ led = {}
  /\ crashes = 0

(* Promises to send `answer` when the vote is on disk. *)
Promise(n, answer) ==
  IF Broken
  THEN /\ granted' = granted \cup {answer}
       /\ UNCHANGED waiting
  ELSE /\ waiting' = [waiting EXCEPT ![n] = @ \cup {answer}]
       /\ UNCHANGED granted

(* A node votes for itself like for any other. *)
Campaign(n) ==
  /\ role[n] # "leader"
  /\ term[n] < TermMax
  /\ term' = [term EXCEPT ![n] = @ + 1]
  /\ vote' = [vote EXCEPT ![n] = n]
  /\ role' = [role EXCEPT ![n] = "candidate"]
  /\ votes' = [votes EXCEPT ![n] = {}]
  /\ asked' = asked \cup {[from |-> n, term |-> term[n] + 1]}
  /\ Promise(n, [from |-> n, to |-> n, term |-> term[n] + 1])
  /\ UNCHANGED <<disk, led, crashes>>

(* A later term ends what a node did in its own, whether it votes or not. *)
Answer(n, request) ==
  LET isLater == request.term > term[n]
      voted == IF isLater THEN Nobody ELSE vote[n]
      votesNow == voted = Nobody /\ LastTerm(request.from) >= LastTerm(n)
  IN /\ isLater \/ votesNow
     /\ term' = [term EXCEPT ![n] = request.term]
     /\ vote' = [vote EXCEPT ![n] = IF votesNow THEN request.from ELSE voted]
     /\ role' = [role EXCEPT ![n] = IF isLater THEN "follower" ELSE @]
     /\ votes' = [votes EXCEPT ![n] = IF isLater THEN {} ELSE @]
     /\ IF votesNow
        THEN Promise(n, [from |-> n, to |-> request.from, term |-> request.term])
        ELSE UNCHANGED <<waiting, granted>>
     /\ UNCHANGED <<disk, asked, led, crashes>>

Save(n) ==
  /\ disk[n] # [term |-> term[n], vote |-> vote[n]]
  /\ disk' = [disk EXCEPT ![n] = [term |-> term[n], vote |-> vote[n]]]
  /\ granted' = granted \cup waiting[n]
  /\ waiting' = [waiting EXCEPT ![n] = {}]
  /\ UNCHANGED <<term, vote, role, votes, asked, led, crashes>>

Count(n, answer) ==
  /\ votes' = [votes EXCEPT ![n] = @ \cup {answer.from}]
  /\ IF Cardinality(votes[n]) + 1 >= Majority
     THEN /\ role' = [role EXCEPT ![n] = "leader"]
          /\ led' = led \cup {[node |-> n, term |-> term[n]]}
     ELSE UNCHANGED <<role, led>>
  /\ UNCHANGED <<term, vote, disk, waiting, asked, granted, crashes>>

Crash(n) ==
  /\ crashes' = crashes + 1
  /\ term' = [term EXCEPT ![n] = disk[n].term]
  /\ vote' = [vote EXCEPT ![n] = disk[n].vote]
  /\ role' = [role EXCEPT ![n] = "follower"]
  /\ votes' = [votes EXCEPT ![n] = {}]
  /\ waiting' = [waiting EXCEPT ![n] = {}]
  /\ UNCHANGED <<disk, asked, granted, led>>

Requests(n) == {one \in asked : one.from # n /\ one.term >= term[n]}
Answers(n) ==
  {one \in granted : one.to = n /\ one.term = term[n] /\ one.from \notin votes[n]}

Next ==
  \/ \E n \in Node : Campaign(n)
  \/ \E n \in Node : \E request \in Requests(n) : Answer(n, request)
  \/ \E n \in Node : Save(n)
  \/ \E n \in {one \in Node : role[one] = "candidate"} : \E answer \in Answers(n) : Count(n, answer)
  \/ \E n \in Node : crashes < CrashesMax /\ Crash(n)

Spec == Init /\ [][Next]_vars

(* Election safety: a term has one leader at most. *)
OneLeader == \A one \in led, other \in led : one.term = other.term => one.node = other.node

(* Leader completeness, for the entry that is committed. *)
LeaderIsAhead == \A one \in led : one.node \in Ahead
==============================================================================
