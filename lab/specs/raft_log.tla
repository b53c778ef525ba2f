------------------------------- MODULE raft_log -------------------------------
(***************************************************************************)
(* How the leaders of a Raft cluster replicate and commit entries, as in   *)
(* packages/consensus/src/raft/replication.ts and follower.ts (Ongaro and  *)
(* Ousterhout 2014, sections 5.3 and 5.4).                                 *)
(*                                                                         *)
(* An entry is its term, because one leader makes one entry at an index.   *)
(* Whatever a leader has ever appended stays on its way, so it can be      *)
(* late, repeated, reordered or lost, and so can the answer.               *)
(*                                                                         *)
(* An election is one step here; raft_election.tla has its messages. A log *)
(* is what is on disk, so a crash only loses messages. Left out: batches,  *)
(* snapshots, reads and changes of members.                                *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
  Node,
  TermMax,
  EntriesMax,
  Nobody,
  Broken     \* Whether a leader commits an entry of an earlier term by counting copies (figure 8).

VARIABLES
  term, log,
  leader,    \* Of each term.
  sent,      \* The log of that leader, as long as it was in its term.
  match      \* Up to which index each node has told that leader that it has its log.

vars == <<term, log, leader, sent, match>>

Term == 1..TermMax
Majority == Cardinality(Node) \div 2 + 1
Latest == Cardinality({t \in Term : leader[t] # Nobody})
LastTerm(entries) == IF entries = <<>> THEN 0 ELSE entries[Len(entries)]
Shares(one, other, i) == Len(one) >= i /\ Len(other) >= i /\ SubSeq(one, 1, i) = SubSeq(other, 1, i)

Init ==
  /\ term = [n \in Node |-> 0]
  /\ log = [n \in Node |-> <<>>]
  /\ leader = [t \in Term |-> Nobody]
  /\ sent = [t \in Term |-> <<>>]
  /\ match = [t \in Term |-> [n \in Node |-> 0]]

IsUpToDate(n, voter) ==
  \/ LastTerm(log[n]) > LastTerm(log[voter])
  \/ LastTerm(log[n]) = LastTerm(log[voter]) /\ Len(log[n]) >= Len(log[voter])

Elect(n, voters) ==
  LET t == Latest + 1
  IN /\ t \in Term
     /\ n \in voters /\ Cardinality(voters) = Majority
     /\ \A voter \in voters : IsUpToDate(n, voter)
     /\ term' = [one \in Node |-> IF one \in voters THEN t ELSE term[one]]
     /\ leader' = [leader EXCEPT ![t] = n]
     /\ sent' = [sent EXCEPT ![t] = log[n]]
     /\ match' = [match EXCEPT ![t][n] = Len(log[n])]
     /\ UNCHANGED log

(* A leader goes on until it hears of a later term. *)
Propose(n) ==
  LET t == term[n]
  IN /\ t \in Term /\ leader[t] = n /\ Len(log[n]) < EntriesMax
     /\ log' = [log EXCEPT ![n] = Append(@, t)]
     /\ sent' = [sent EXCEPT ![t] = Append(@, t)]
     /\ match' = [match EXCEPT ![t][n] = @ + 1]
     /\ UNCHANGED <<term, leader>>

(* A follower compares only the term before the entry, and cuts its log only at a conflict. *)
Accept(n, t, i) ==
  /\ leader[t] # n /\ t >= term[n] /\ i <= Len(sent[t])
  /\ i > 1 => Len(log[n]) >= i - 1 /\ log[n][i - 1] = sent[t][i - 1]
  /\ term' = [term EXCEPT ![n] = t]
  /\ log' = [log EXCEPT ![n] =
       IF Len(@) >= i /\ @[i] = sent[t][i] THEN @ ELSE Append(SubSeq(@, 1, i - 1), sent[t][i])]
  /\ match' = [match EXCEPT ![t][n] = IF @ > i THEN @ ELSE i]
  /\ UNCHANGED <<leader, sent>>

Next ==
  \E n \in Node :
    \/ \E voters \in SUBSET Node : Elect(n, voters)
    \/ Propose(n)
    \/ \E t \in Term, i \in 1..EntriesMax : Accept(n, t, i)

Spec == Init /\ [][Next]_vars

(* The leader of the term may commit its log up to this index. *)
Commits(t, i) ==
  /\ Cardinality({n \in Node : match[t][n] >= i}) >= Majority
  /\ Broken \/ sent[t][i] = t

(* Two logs with the same term at an index are the same up to there. *)
LogsMatch ==
  \A one \in Node, other \in Node, i \in 1..EntriesMax :
    Len(log[one]) >= i /\ Len(log[other]) >= i /\ log[one][i] = log[other][i]
      => Shares(log[one], log[other], i)

(* Every later leader has what was committed, so no two nodes apply different entries. *)
LeadersAreComplete ==
  \A t \in Term, i \in 1..EntriesMax :
    Commits(t, i) => \A later \in t..Latest : Shares(sent[later], sent[t], i)

(* A majority keeps what was committed. *)
CommitsLast ==
  \A t \in Term, i \in 1..EntriesMax :
    Commits(t, i) => Cardinality({n \in Node : Shares(log[n], sent[t], i)}) >= Majority
==============================================================================
