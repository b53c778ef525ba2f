------------------------------- MODULE handshake -------------------------------
(***************************************************************************)
(* What the three messages of the session handshake prove, as in           *)
(* packages/session/src/handshake/handshake.ts (spec/session-protocol.md,          *)
(* section 3). Alice calls Bob or Mallory once. Bob answers two calls. All *)
(* messages pass through Mallory, who is an agent with keys of her own:    *)
(* she can drop, repeat, redirect and change them.                         *)
(*                                                                         *)
(* Kept: what each side checks before it goes on, in pattern 2 (XXhfs),    *)
(* where neither knows the key of the other beforehand.                    *)
(*                                                                         *)
(* Taken for granted: Noise. Each message is bound to all before it, and   *)
(* only those who have the private keys can write one. Left out: clocks,   *)
(* versions, certificates, join tokens and resumption.                     *)
(***************************************************************************)
EXTENDS Naturals

CONSTANT Broken  \* Whether a peer record counts although it names another static key.

VARIABLES
  alice,  \* Whom she wants to call, and what she has sent and accepted.
  bob,    \* His sessions: what he has answered, and who finished the handshake.
  nonces  \* Of the calls that Bob has answered.

vars == <<alice, bob, nonces>>

Session == {1, 2}
Nothing == [key |-> "none"]

(* A key, a static key and a record stand for the agent that they belong to. *)
Hello(key, nonce, offer) == [key |-> key, nonce |-> nonce, offer |-> offer]
Accept(hello, key, agent, record, suite) ==
  [hello |-> hello, key |-> key, static |-> agent, record |-> record, suite |-> suite]
Finish(accept, agent, record) == [accept |-> accept, static |-> agent, record |-> record]

Init ==
  /\ alice = [wants |-> "none", hello |-> Nothing, accept |-> Nothing]
  /\ bob = [i \in Session |-> [accept |-> Nothing, peer |-> "none"]]
  /\ nonces = {}

AliceCalls(agent) ==
  /\ alice.hello = Nothing
  /\ alice' = [alice EXCEPT !.wants = agent, !.hello = Hello("alice", "alice", "both suites")]
  /\ UNCHANGED <<bob, nonces>>

(* The hello is not encrypted, so Mallory can change each part of it. *)
Hellos ==
  LET known == IF alice.hello = Nothing THEN {"mallory"} ELSE {"alice", "mallory"}
  IN {Hello(key, nonce, offer) : key \in known, nonce \in known, offer \in {"both suites", "old suite"}}

(* The first choice of the caller is taken. *)
Choice(offer) == IF offer = "both suites" THEN "new suite" ELSE "old suite"

BobAnswers(i, hello) ==
  /\ bob[i].accept = Nothing
  /\ hello.nonce \notin nonces
  /\ nonces' = nonces \cup {hello.nonce}
  /\ bob' = [bob EXCEPT ![i].accept = Accept(hello, i, "bob", "bob", Choice(hello.offer))]
  /\ UNCHANGED alice

(* Peer records are public, so Mallory can show any of them; but only her own static key works. *)
Accepts ==
  {bob[i].accept : i \in Session} \cup
  {Accept(alice.hello, 0, "mallory", record, suite) :
     record \in {"bob", "mallory"}, suite \in {"new suite", "old suite"}}

IsGenuine(message) == message.record = message.static \/ Broken

AliceAccepts(accept) ==
  /\ accept # Nothing
  /\ accept.hello = alice.hello
  /\ IsGenuine(accept)
  /\ accept.record = alice.wants
  /\ alice' = [alice EXCEPT !.accept = accept]
  /\ UNCHANGED <<bob, nonces>>

(* Alice's finish, and those that Mallory can write: in sessions that she has begun with her own key. *)
Finishes(i) ==
  {Finish(alice.accept, "alice", "alice")} \cup
  {Finish(bob[i].accept, "mallory", record) :
     record \in IF bob[i].accept.hello.key = "mallory" THEN {"alice", "bob", "mallory"} ELSE {}}

BobEnds(i, finish) ==
  /\ finish.accept = bob[i].accept
  /\ IsGenuine(finish)
  /\ finish.record # "bob"
  /\ bob' = [bob EXCEPT ![i].peer = finish.record]
  /\ UNCHANGED <<alice, nonces>>

Next ==
  \/ \E agent \in {"bob", "mallory"} : AliceCalls(agent)
  \/ \E i \in Session : \E hello \in Hellos : BobAnswers(i, hello)
  \/ alice.hello # Nothing /\ alice.accept = Nothing /\ \E accept \in Accepts : AliceAccepts(accept)
  \/ \E i \in Session :
       /\ bob[i].accept # Nothing
       /\ bob[i].peer = "none"
       /\ \E finish \in Finishes(i) : BobEnds(i, finish)

Spec == Init /\ [][Next]_vars

(* If Bob takes his peer for Alice, she is at the other end and wanted to call him. *)
BobKnowsAlice ==
  \A i \in Session : bob[i].peer = "alice" => alice.wants = "bob" /\ alice.accept = bob[i].accept

AliceKnowsBob ==
  alice.wants = "bob" /\ alice.accept # Nothing => \E i \in Session : alice.accept = bob[i].accept

(* Nobody between them can make them use less than both have. *)
NoDowngrade ==
  alice.wants = "bob" /\ alice.accept # Nothing => alice.accept.suite = "new suite"

(* A recorded hello opens no second session. *)
NoReplay ==
  bob[1].accept # Nothing /\ bob[2].accept # Nothing
    => bob[1].accept.hello.nonce # bob[2].accept.hello.nonce
==============================================================================
