// Bugs that would matter, as data: each is a small change of the source that one of our own tests or simulated
// scenarios must find. The change itself is in patches/NAME.patch.

import { plantedDagBugs } from './dag-bugs.ts'
import { plantedGateBugs } from './gate-bugs.ts'
import { plantedHidingBugs } from './hiding-bugs.ts'
import { plantedJobBugs } from './job-bugs.ts'
import { plantedLieBugs } from './lie-bugs.ts'
import { plantedPbftBugs } from './pbft-bugs.ts'
import { plantedStoreBugs } from './store-bugs.ts'
import { plantedStormBugs } from './storm-bugs.ts'
import { plantedVaultBugs } from './vault-bugs.ts'

export interface PlantedBug {
  readonly name: string
  /** What it does to users. */
  readonly what: string
  /**
   * What must find it: a scenario of the simulator within `seeds` seeds, a test, or the misbehaving
   * peers or the trial of jobs, with a finding that contains this text or pattern. The storm has to print each text.
   */
  readonly by:
    | { readonly sim: string; readonly seeds: number }
    | { readonly test: string; readonly title: string }
    | { readonly finding: string | RegExp; readonly training?: string }
    | { readonly trial: string }
    | { readonly storm: readonly string[] }
}

const sessionTest = 'packages/session/test'
const identityTest = 'packages/identity/test'
const authorityTest = 'packages/authority/test'
const meshTest = 'packages/overlay/test'
const simulated = (scenario: string) => ({ sim: scenario, seeds: 1_000 })

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'removal-outweighed',
    what: 'a removed agent returns with its mesh pass or certificate',
    by: {
      test: 'packages/guard/test/peer-decision.test.ts',
      title: 'each step can refuse an agent that all later ones would let in',
    },
  },
  {
    name: 'judged-once',
    what: 'messages through relays and the mesh are judged by the rights that their author had at first',
    by: {
      test: 'runtime/node/test/admission/histories.e2e.test.ts',
      title: 'whatever happens to the rights of a peer, it is heard as a small model says',
    },
  },
  {
    name: 'nonces-unbounded',
    what: 'strangers fill the memory with handshake nonces',
    by: {
      test: `${sessionTest}/freshness.test.ts`,
      title: 'none of the last 10,000 nonces is taken twice, and memory holds no more of them',
    },
  },
  {
    name: 'any-timestamp',
    what: 'an old handshake is accepted as a new one',
    by: {
      test: `${sessionTest}/freshness.test.ts`,
      title: 'a clock of the initiator that differs by 4.9 s is fine, one by 5.1 s is not',
    },
  },
  {
    name: 'hybrid-stripped',
    what: 'an attacker in between removes the post-quantum part',
    by: {
      test: `${sessionTest}/attacks.test.ts`,
      title: 'the post-quantum part cannot be stripped from the first packet',
    },
  },
  {
    name: 'challenge-unchecked',
    what: 'any answer to the challenge is accepted',
    by: {
      test: `${sessionTest}/establish.test.ts`,
      title: 'a wrong answer to the challenge is refused',
    },
  },
  {
    name: 'expired-record',
    what: 'a peer record that has expired still opens sessions',
    by: {
      test: `${sessionTest}/freshness.test.ts`,
      title: 'a peer record that has expired opens no session, whoever shows it',
    },
  },
  {
    name: 'counter-stuck',
    what: 'all records of a key are encrypted with the same AEAD nonce',
    by: {
      test: `${sessionTest}/record-cipher.test.ts`,
      title: 'aes-256-gcm: nonces count on across the bytes of the counter',
    },
  },
  {
    name: 'header-unbound',
    what: 'flags and length of a record can be changed on the way',
    by: {
      test: `${sessionTest}/record-cipher.test.ts`,
      title: 'chacha20-poly1305+aes-256-gcm: flags and length are sealed with the record',
    },
  },
  {
    name: 'rekey-late',
    what: 'the receiver changes its key one record after the sender',
    by: simulated('session'),
  },
  {
    name: 'keys-kept',
    what: 'old keys stay in memory after a rotation',
    by: {
      test: `${sessionTest}/wiped-keys.e2e.test.ts`,
      title: 'keys are wiped as they are replaced, and all of them when the session ends',
    },
  },
  {
    name: 'early-exit-comparison',
    what: 'the time of a comparison reveals how much of a guess is right',
    by: {
      test: 'packages/crypto/test/constant-time.test.ts',
      title:
        'the comparison of secrets is OpenSSL’s outside of browsers, and the only one that calls it',
    },
  },
  {
    name: 'credit-twice',
    what: 'bytes are credited twice, so a peer can send without a limit',
    by: simulated('session'),
  },
  {
    name: 'overrun-accepted',
    what: 'a peer can send more than its credit allows',
    by: {
      test: `${sessionTest}/protocol.test.ts`,
      title: 'a peer that overruns the credit of the session is refused',
    },
  },
  {
    name: 'credit-kept',
    what: 'data that a reader leaves unread at the end of a stream keeps its credit, and sessions stall',
    by: {
      test: `${sessionTest}/stream-credit.test.ts`,
      title: 'a reader that leaves by stop() behind a finish gives back what it has not read',
    },
  },
  {
    name: 'lost-fin',
    what: 'the end of a stream is not sent, and its reader waits forever',
    by: simulated('session'),
  },
  {
    name: 'lost-reset',
    what: 'a stream that was abandoned stays open for its reader',
    by: {
      test: `${sessionTest}/model.fuzz.test.ts`,
      title: 'sessions and streams do what the model says, in any order of events',
    },
  },
  {
    name: 'overtaking',
    what: 'a short message overtakes messages that were sent before it',
    by: {
      test: `${sessionTest}/sender.test.ts`,
      title:
        'a message behind those that wait for the transport waits too, however short and whatever the credit',
    },
  },
  {
    name: 'asked-twice',
    what: 'a request whose session broke is sent again, and handled twice',
    by: simulated('session'),
  },
  {
    name: 'token-kept',
    what: 'a join token admits every agent that knows it',
    by: simulated('joining'),
  },
  {
    name: 'admitted-before-durable',
    what: 'an agent is admitted before the use of its token is on disk, so the token is valid again after a crash',
    by: simulated('joining'),
  },
  {
    name: 'task-given-twice',
    what: 'two workers get the same task',
    by: simulated('coordinator'),
  },
  {
    name: 'report-taken-twice',
    what: 'two results of one task are both counted',
    by: simulated('coordinator'),
  },
  {
    name: 'lost-worker-keeps-task',
    what: 'the task of a lost worker waits for its deadline, or forever',
    by: simulated('coordinator'),
  },
  {
    name: 'announced-before-durable',
    what: 'a round is announced before it is on disk, so it is trained again after a crash',
    by: simulated('swarm'),
  },
  {
    name: 'keys-of-the-ended',
    what: 'the keys of a session that has ended stay in memory',
    by: {
      test: `${sessionTest}/wiped-keys.e2e.test.ts`,
      title: 'a session that is lost takes its keys with it, on both sides',
    },
  },
  {
    name: 'resumed-unasked',
    what: 'an agent whose trust was taken away comes back with its ticket',
    by: {
      test: `${sessionTest}/resumption.test.ts`,
      title: 'a peer that lost its trust is refused although it has a ticket',
    },
  },
  {
    name: 'ticket-unspent',
    what: 'a resumption ticket is valid for more than one handshake',
    by: {
      test: `${sessionTest}/resumption.test.ts`,
      title: 'a hello that was held back is outside the window, and its ticket is spent',
    },
  },
  {
    name: 'ticket-for-ever',
    what: 'each resumption extends the ticket, so there is never a full handshake again',
    by: {
      test: `${sessionTest}/resumption.test.ts`,
      title: 'tickets end an hour after the full handshake, however often they were renewed',
    },
  },
  {
    name: 'resumption-unconfirmed',
    what: 'an initiator does not have to prove that it has the keys of a resumed session',
    by: {
      test: `${sessionTest}/resumption.fuzz.test.ts`,
      title: 'a confirmation of any bytes is refused',
    },
  },
  {
    name: 'lane-main-key',
    what: 'a lane encrypts with the key and the nonces of the main byte stream',
    by: {
      test: `${sessionTest}/lanes.test.ts`,
      title: 'a record of the main stream opens on no lane',
    },
  },
  {
    name: 'lanes-share-key',
    what: 'all lanes encrypt with the same key and the same nonces',
    by: {
      test: `${sessionTest}/lanes.test.ts`,
      title: 'records of one lane open on no other',
    },
  },
  {
    name: 'window-unbounded',
    what: 'the window grows with the peer’s rate without a limit',
    by: {
      test: `${sessionTest}/window.test.ts`,
      title: 'a window grows to one and a half times what comes in a round trip, and no further',
    },
  },
  {
    name: 'tag-unchecked',
    what: 'a short record opens although it was changed',
    by: {
      test: 'packages/crypto/test/chacha-wasm.test.ts',
      title: 'every changed bit of a sealed message, its associated data, key or nonce is refused',
    },
  },
  {
    name: 'tag-half-checked',
    what: 'only half of the tag of a short record is checked, so an attacker has to guess 64 bits',
    by: {
      test: 'packages/crypto/test/chacha-wasm.test.ts',
      title: 'every changed bit of a sealed message, its associated data, key or nonce is refused',
    },
  },
  {
    name: 'data-unauthenticated',
    what: 'the tag of a short record does not cover its header',
    by: {
      test: 'packages/crypto/test/chacha-wasm.test.ts',
      title: 'every changed bit of a sealed message, its associated data, key or nonce is refused',
    },
  },
  {
    name: 'datagram-repeated',
    what: 'a recorded datagram is accepted again',
    by: {
      test: `${sessionTest}/datagram.test.ts`,
      title: 'loss and reordering harm nothing, and a doubled datagram is opened once',
    },
  },
  {
    name: 'amplification',
    what: 'a false source address gets more bytes than were sent in its name, so attacks are amplified',
    by: {
      test: 'features/datagrams/test/datagram-paths.fuzz.test.ts',
      title:
        'whatever happens, an unproved address costs at most three times its bytes, and a channel knows few',
    },
  },
  {
    name: 'pool-unbounded',
    what: 'an agent opens as many sessions as it knows peers',
    by: {
      test: 'runtime/node/test/connections/connections.sim.test.ts',
      title:
        'a session is used again and again; beyond the most that may be open the one idle longest makes room',
    },
  },
  {
    name: 'handled-forgotten',
    what: 'a new session forgets which acknowledged messages were handled, so they are handled twice',
    by: simulated('delivery'),
  },
  {
    name: 'pending-dropped',
    what: 'acknowledged messages that were on their way when a session ended are never sent again',
    by: simulated('delivery'),
  },
  {
    name: 'any-issuer',
    what: 'the holder of any certificate can issue others, for any name',
    by: {
      test: `${identityTest}/certificate-verifier.test.ts`,
      title: 'a chain that does not hold is refused with its reason',
    },
  },
  {
    name: 'ceiling-ignored',
    what: 'an authority passes on rights that it does not have',
    by: {
      test: `${identityTest}/certificate-verifier.test.ts`,
      title: "an agent's chain of ed25519 keys is verified, and says who may do what",
    },
  },
  {
    name: 'binding-copied',
    what: 'a certificate is valid for any agent whose binding was copied into it',
    by: {
      test: `${identityTest}/certificate.test.ts`,
      title: 'a certificate and an agent are bound by the signatures of both',
    },
  },
  {
    name: 'revoked-remembered',
    what: 'a certificate that was verified before is still accepted after its revocation',
    by: {
      test: `${identityTest}/revocation.test.ts`,
      title: 'a revoked certificate is refused from the moment the list comes, cached or not',
    },
  },
  {
    name: 'list-of-anybody',
    what: 'any agent can write revocation lists in the name of an authority',
    by: {
      test: `${identityTest}/revocation.test.ts`,
      title: 'another key of the authority may sign its list, and nobody that takes its name',
    },
  },
  {
    name: 'responder-of-anybody',
    what: 'the holder of any certificate of an authority can sign OCSP answers',
    by: {
      test: `${identityTest}/revocation.test.ts`,
      title: 'an answer counts from the issuer or whom it delegated, in its time, to its question',
    },
  },
  {
    name: 'loops-unbounded',
    what: 'a large number of cross signatures keeps an agent busy',
    by: {
      test: `${identityTest}/certificate-verifier.test.ts`,
      title:
        'a web of cross signatures is given up, and a path through it is found where there is one',
    },
  },
  {
    name: 'ceiling-exceeded',
    what: 'an authority grants capabilities that it does not have',
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'an issuer refuses by name what its policy does not hold',
    },
  },
  {
    name: 'host-suffix',
    what: 'an authority for example.org signs for notexample.org',
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'an issuer refuses by name what its policy does not hold',
    },
  },
  {
    name: 'issued-before-durable',
    what: 'after a crash the authority does not know a certificate that it has issued, and cannot revoke it',
    by: {
      test: `${authorityTest}/crash.e2e.test.ts`,
      title: 'what an authority has answered outlives its sudden death',
    },
  },
  {
    name: 'revocation-forgotten',
    what: 'a revocation that was not on its list because of a crash never gets onto one',
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'a revocation that a crash kept from its list is on the next one',
    },
  },
  {
    name: 'renewed-for-another',
    what: 'the holder of a certificate can renew it in the name of another agent',
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'a renewed certificate belongs to the agent of the old one',
    },
  },
  {
    name: 'distrusted-root-speaks',
    what: 'a stolen root can name its successor',
    by: {
      test: `${authorityTest}/trust-bundle.test.ts`,
      title: 'a bundle is refused that is changed, or signed by whom it distrusts',
    },
  },
  {
    name: 'mail-acknowledged-early',
    what: 'acknowledged mail is lost after a power failure',
    by: simulated('mailbox'),
  },
  {
    name: 'mail-answer-forgotten',
    what: 'after a crash, a repeated call waits forever for a receipt that has arrived already',
    by: simulated('mailbox'),
  },
  {
    name: 'presence-unsigned',
    what: 'a member can announce that another one has left',
    by: {
      test: `${meshTest}/membership.test.ts`,
      title: 'nobody says hello or goodbye for another',
    },
  },
  {
    name: 'presence-replayed',
    what: 'an old announcement brings back a member that has left',
    by: {
      test: `${meshTest}/membership.test.ts`,
      title: 'old words are no news, and after a day nobody can repeat them',
    },
  },
  {
    name: 'partition-for-ever',
    what: 'the halves of a mesh that was split never find each other again',
    by: simulated('membership'),
  },
  {
    name: 'refutation-unheard',
    what: 'a member that has refuted an accusation still counts as failed',
    by: simulated('membership'),
  },
  {
    name: 'gossip-passed-on-unread',
    what: 'a member forwards messages that its validator has refused',
    by: {
      test: `${meshTest}/gossip.test.ts`,
      title: 'what a validator rejects is held against the peer, and what it ignores is not',
    },
  },
  {
    name: 'raft-unsynced',
    what: 'a node confirms entries that a loss of power can take from its disk',
    by: simulated('raft'),
  },
  {
    name: 'raft-voted-twice',
    what: 'a node forgets its vote when it loses its power, and helps two leaders to the same term',
    by: simulated('raft'),
  },
  {
    name: 'raft-lost-log-votes',
    what: 'a node whose disk has lost its log votes before it has caught up',
    by: simulated('raft'),
  },
  {
    name: 'raft-vote-forgotten',
    what: 'a node that asks for an election forgets its own vote',
    by: simulated('raft'),
  },
  {
    name: 'raft-old-log-elected',
    what: 'a node leads that lacks what was decided',
    by: simulated('raft'),
  },
  {
    name: 'raft-old-term-counted',
    what: 'entries of earlier terms are committed by counting, and lost again (Raft, figure 8)',
    by: simulated('raft'),
  },
  {
    name: 'raft-one-majority',
    what: 'during a change of members, the majority before it is not asked',
    by: simulated('raft'),
  },
  {
    name: 'raft-changes-overlap',
    what: 'two changes of members at a time leave two majorities without a common node',
    by: simulated('raft'),
  },
  {
    name: 'raft-applied-early',
    what: 'entries take effect before they are committed',
    by: simulated('raft'),
  },
  {
    name: 'raft-read-alone',
    what: 'a leader that was replaced answers reads with old values',
    by: simulated('raft'),
  },
  {
    name: 'raft-read-early',
    what: 'a new leader answers reads before it knows what is committed',
    by: simulated('raft'),
  },
  {
    name: 'raft-previous-unchecked',
    what: 'a follower takes entries after one that the leader does not have',
    by: simulated('raft'),
  },
  {
    name: 'raft-heartbeat-commits',
    what: 'a heartbeat makes a follower commit entries that differ from the leader’s',
    by: simulated('raft'),
  },
  {
    name: 'raft-snapshot-lost',
    what: 'a follower that misses a snapshot never gets another one',
    by: simulated('raft'),
  },
  ...plantedPbftBugs,
  ...plantedStoreBugs,
  ...plantedDagBugs,
  ...plantedVaultBugs,
  ...plantedHidingBugs,
  ...plantedLieBugs,
  ...plantedJobBugs,
  ...plantedGateBugs,
  ...plantedStormBugs,
]
