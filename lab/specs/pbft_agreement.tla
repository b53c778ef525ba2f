---------------------------- MODULE pbft_agreement ----------------------------
(***************************************************************************)
(* How the members of a cluster agree on one batch although one of them    *)
(* lies, and although primaries are replaced meanwhile, as in              *)
(* packages/consensus/src/pbft (Castro and Liskov 1999, sections 4.2 and   *)
(* 4.4).                                                                   *)
(*                                                                         *)
(* Kept: quorums, one vote for each view, certificates, the proofs in a    *)
(* view change, and how a view begins. What members have said stays known, *)
(* so messages can be late, repeated or lost. The liar says everything     *)
(* that its own signature permits, and other things to each member.        *)
(*                                                                         *)
(* Left out: all sequence numbers but one, and with them checkpoints and   *)
(* the empty batches that fill gaps; patience, so that any member may give *)
(* up any view at any time; batches that have to be fetched; crashes,      *)
(* because votes are on disk before they leave; changes of members.        *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Members,   \* How many there are. They are numbered from 0.
  Liar,
  Batch,
  ViewMax,
  None,
  Broken     \* Whether a view change is believed without proofs.

VARIABLES
  view,      \* The view of each honest member. It votes in no earlier one.
  votes,     \* What it has voted for in each view.
  prepared,  \* What it could prove to be prepared in each view, and so committed to.
  changed,   \* The views for which it has given up an earlier one.
  proposed   \* What an honest primary proposes in its view.

vars == <<view, votes, prepared, changed, proposed>>

Honest == (0..(Members - 1)) \ {Liar}
View == 0..ViewMax
Faulty == (Members - 1) \div 3
Quorum == (Members + Faulty + 2) \div 2
Primary(v) == v % Members

Init ==
  /\ view = [m \in Honest |-> 0]
  /\ votes = [m \in Honest |-> [v \in View |-> None]]
  /\ prepared = [m \in Honest |-> [v \in View |-> None]]
  /\ changed = [m \in Honest |-> {}]
  /\ proposed = [v \in View |-> None]

(* The liar has voted for everything. *)
IsCertified(v, b) == Cardinality({m \in Honest : votes[m][v] = b}) + 1 >= Quorum
IsDecided(v, b) == Cardinality({m \in Honest : prepared[m][v] = b}) + 1 >= Quorum

(* The last batch that a member has prepared before a view; the view is counted from 1. *)
Claim(m, v) ==
  LET known == {w \in 0..(v - 1) : prepared[m][w] # None}
  IN IF known = {}
     THEN [view |-> 0, batch |-> None]
     ELSE LET last == CHOOSE w \in known : \A other \in known : other <= w
          IN [view |-> last + 1, batch |-> prepared[m][last]]

(* What the liar can claim besides nothing: what it can prove. *)
Lies(v) ==
  {claim \in [view : 1..v, batch : Batch] : Broken \/ IsCertified(claim.view - 1, claim.batch)}

(* What was prepared last is proposed again. Without that, the primary is free. *)
Follows(claims, b) ==
  LET last == CHOOSE one \in claims : \A other \in claims : other.view <= one.view
  IN last.view = 0 \/ last.batch = b

(* Whether the view changes of a quorum allow that a view begins with this batch. The liar is in  *)
(* each quorum here, because it can claim to have prepared nothing: an honest member allows less. *)
Begins(v, b, own) ==
  \E group \in SUBSET {m \in Honest : v \in changed[m]} :
    /\ Cardinality(group) + 1 = Quorum
    /\ own \subseteq group
    /\ LET claims == {Claim(m, v) : m \in group}
       IN Follows(claims, b) \/ \E lie \in Lies(v) : Follows(claims \cup {lie}, b)

(* An honest primary proposes once. *)
Propose(v) ==
  /\ Primary(v) # Liar
  /\ proposed[v] = None
  /\ view[Primary(v)] <= v
  /\ \E b \in Batch :
       /\ v = 0 \/ Begins(v, b, {Primary(v)})
       /\ proposed' = [proposed EXCEPT ![v] = b]
       /\ UNCHANGED <<view, votes, prepared, changed>>

(* A liar can begin its view differently for each member. *)
Offers(v) ==
  IF Primary(v) # Liar THEN {proposed[v]} \ {None}
  ELSE IF v = 0 THEN Batch
  ELSE {b \in Batch : Begins(v, b, {})}

Vote(m, v) ==
  /\ votes[m][v] = None
  /\ \E b \in Offers(v) :
       /\ view' = [view EXCEPT ![m] = v]
       /\ votes' = [votes EXCEPT ![m][v] = b]
       /\ UNCHANGED <<prepared, changed, proposed>>

Prepare(m, v) ==
  /\ votes[m][v] # None
  /\ prepared[m][v] = None
  /\ IsCertified(v, votes[m][v])
  /\ prepared' = [prepared EXCEPT ![m][v] = votes[m][v]]
  /\ UNCHANGED <<view, votes, changed, proposed>>

GiveUp(m, v) ==
  /\ view' = [view EXCEPT ![m] = v]
  /\ changed' = [changed EXCEPT ![m] = @ \cup {v}]
  /\ UNCHANGED <<votes, prepared, proposed>>

Next ==
  \/ \E v \in View : Propose(v)
  \/ \E m \in Honest : \E v \in view[m]..ViewMax : Vote(m, v)
  \/ \E m \in Honest : Prepare(m, view[m])
  \/ \E m \in Honest : \E v \in (view[m] + 1)..ViewMax : GiveUp(m, v)

Spec == Init /\ [][Next]_vars

Agreement == Cardinality({b \in Batch : \E v \in View : IsDecided(v, b)}) <= 1
==============================================================================
