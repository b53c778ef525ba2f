// Bugs that would matter, as data: each is a small change of the source that one of our own tests or simulated
// scenarios must find. `find` must stand in the file exactly once.

import { plantedDagBugs } from './dag-bugs.ts'
import { plantedGateBugs } from './gate-bugs.ts'
import { plantedJobBugs } from './job-bugs.ts'
import { plantedLieBugs } from './lie-bugs.ts'
import { plantedPbftBugs } from './pbft-bugs.ts'
import { plantedStoreBugs } from './store-bugs.ts'
import { plantedStormBugs } from './storm-bugs.ts'
import { plantedVaultBugs } from './vault-bugs.ts'

export interface Edit {
  readonly file: string
  readonly find: string
  readonly replace: string
}

export interface PlantedBug {
  readonly name: string
  /** What it does to users. */
  readonly what: string
  readonly edits: readonly Edit[]
  /**
   * What must find it: a scenario of the simulator within `seeds` seeds, a test, or the misbehaving
   * peers or the trial of jobs, with a finding that contains this text. The storm has to print each text.
   */
  readonly by:
    | { readonly sim: string; readonly seeds: number }
    | { readonly test: string; readonly title: string }
    | { readonly finding: string; readonly training?: string }
    | { readonly trial: string }
    | { readonly storm: readonly string[] }
}

const session = 'packages/session/src'
const sessionTest = 'packages/session/test'
const x509 = 'packages/identity/src/x509'
const identityTest = 'packages/identity/test'
const authority = 'packages/authority/src'
const authorityTest = 'packages/authority/test'
const mailbox = 'packages/fabric/src/mailbox'
const access = 'packages/node/src/admission'
const mesh = 'packages/mesh/src'
const meshTest = 'packages/mesh/test'
const raft = 'packages/consensus/src/raft'
const simulated = (scenario: string) => ({ sim: scenario, seeds: 1_000 })
const edit = (file: string, find: string, replace: string): readonly Edit[] => [
  { file, find, replace },
]

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'removal-outweighed',
    what: 'a removed agent returns with its mesh pass or certificate',
    edits: edit(
      'packages/guard/src/judgement.ts',
      "  if (block !== undefined) return refused('block', block)\n",
      '',
    ),
    by: {
      test: 'packages/guard/test/judgement.test.ts',
      title: 'each step can refuse an agent that all later ones would let in',
    },
  },
  {
    name: 'judged-once',
    what: 'messages through relays and the mesh are judged by the rights that their author had at first',
    edits: edit(`${access}/judgement-cache.ts`, 'before?.revision === guard.revision', 'true'),
    by: {
      test: 'packages/node/test/admission/histories.e2e.test.ts',
      title: 'whatever happens to the rights of a peer, it is heard as a small model says',
    },
  },
  {
    name: 'nonces-unbounded',
    what: 'strangers fill the memory with handshake nonces',
    edits: edit(
      `${session}/handshake/nonce-cache.ts`,
      '    if (oldest !== undefined) this.#seen.delete(oldest)\n',
      '',
    ),
    by: {
      test: `${sessionTest}/freshness.test.ts`,
      title: 'none of the last 10,000 nonces is taken twice, and memory holds no more of them',
    },
  },
  {
    name: 'any-timestamp',
    what: 'an old handshake is accepted as a new one',
    edits: edit(
      `${session}/handshake/handshake-steps.ts`,
      '  return Math.abs(timestampMs - nowMs) > windowMs\n',
      '  return timestampMs - nowMs > 100 * windowMs\n',
    ),
    by: {
      test: `${sessionTest}/freshness.test.ts`,
      title: 'a clock of the initiator that differs by 4.9 s is fine, one by 5.1 s is not',
    },
  },
  {
    name: 'hybrid-stripped',
    what: 'an attacker in between removes the post-quantum part',
    edits: edit(
      `${session}/handshake/handshake.ts`,
      '    if (context.requireHybrid && !handshakePatterns[pattern].isHybrid)\n',
      '    if (!context.requireHybrid && pattern === undefined)\n',
    ),
    by: {
      test: `${sessionTest}/attacks.test.ts`,
      title: 'the post-quantum part cannot be stripped from the first packet',
    },
  },
  {
    name: 'challenge-unchecked',
    what: 'any answer to the challenge is accepted',
    edits: edit(
      `${session}/handshake/handshake.ts`,
      "    if (!equalConstantTime(answer, this.#progress.challenge)) return failed('SESSION_CHALLENGE')\n",
      '',
    ),
    by: {
      test: `${sessionTest}/establish.test.ts`,
      title: 'a wrong answer to the challenge is refused',
    },
  },
  {
    name: 'expired-record',
    what: 'a peer record that has expired still opens sessions',
    edits: edit(
      `${session}/handshake/handshake-steps.ts`,
      'checkPeerRecordTime(record, nowMs, timestampWindowMs) === undefined &&\n',
      'checkPeerRecordTime(record, record.issuedMs, 0) === undefined &&\n',
    ),
    by: {
      test: `${sessionTest}/freshness.test.ts`,
      title: 'a peer record that has expired opens no session, whoever shows it',
    },
  },
  {
    name: 'counter-stuck',
    what: 'all records of a key are encrypted with the same AEAD nonce',
    edits: edit(`${session}/records/record-cipher.ts`, '    this.#counter += 1\n', ''),
    by: {
      test: `${sessionTest}/record-cipher.test.ts`,
      title: 'aes-256-gcm: nonces count on across the bytes of the counter',
    },
  },
  {
    name: 'header-unbound',
    what: 'flags and length of a record can be changed on the way',
    edits: [
      {
        file: `${session}/records/record-cipher.ts`,
        find: '        packet.subarray(0, packetHeaderBytes),\n',
        replace: '        packet.subarray(0, 0),\n',
      },
      {
        file: `${session}/records/record-cipher.ts`,
        find: 'keys.advance(), plaintext, header),',
        replace: 'keys.advance(), plaintext, new Uint8Array(0)),',
      },
      {
        file: `${session}/records/record-cipher.ts`,
        find: 'keys.advance(), sealed, header)\n',
        replace: 'keys.advance(), sealed, header.subarray(0, 0))\n',
      },
    ],
    by: {
      test: `${sessionTest}/record-cipher.test.ts`,
      title: 'chacha20-poly1305+aes-256-gcm: flags and length are sealed with the record',
    },
  },
  {
    name: 'rekey-late',
    what: 'the receiver changes its key one record after the sender',
    edits: [
      {
        file: `${session}/core/record-reader.ts`,
        find: '    const fault = this.#readFrames(record, sink)\n',
        replace:
          '    const isLate = this.#isKeyUpdateDue\n    const fault = this.#readFrames(record, sink)\n',
      },
      {
        file: `${session}/core/record-reader.ts`,
        find: 'else if (this.#isKeyUpdateDue) this.#updateKey()\n',
        replace: 'else if (isLate) this.#updateKey()\n',
      },
    ],
    by: simulated('session'),
  },
  {
    name: 'keys-kept',
    what: 'old keys stay in memory after a rotation',
    edits: edit(
      `${session}/records/record-cipher.ts`,
      '    this.#slot.fill(0)\n    this.#fill(next)\n',
      '    this.#slot = slots.take()\n' +
        '    const isShared = this.#shortKey === this.#key\n' +
        '    this.#key = this.#slot.subarray(keyAt, shortKeyAt)\n' +
        '    this.#shortKey = isShared ? this.#key : this.#slot.subarray(shortKeyAt, ivAt)\n' +
        '    this.#fill(next)\n',
    ),
    by: {
      test: `${sessionTest}/wiped-keys.e2e.test.ts`,
      title: 'keys are wiped as they are replaced, and all of them when the session ends',
    },
  },
  {
    name: 'early-exit-comparison',
    what: 'the time of a comparison reveals how much of a guess is right',
    edits: edit(
      'packages/crypto/src/secrets/equal.ts',
      'timingSafeEqual(a, b)\n',
      'a.every((byte, i) => byte === b[i])\n',
    ),
    by: {
      test: 'packages/crypto/test/constant-time.test.ts',
      title: 'the comparison of secrets is OpenSSL’s, and the only one that calls it',
    },
  },
  {
    name: 'credit-twice',
    what: 'bytes are credited twice, so a peer can send without a limit',
    edits: edit(
      `${session}/messages/credit.ts`,
      '    this.#released += bytes\n',
      '    this.#released += 2 * bytes\n',
    ),
    by: simulated('session'),
  },
  {
    name: 'overrun-accepted',
    what: 'a peer can send more than its credit allows',
    edits: edit(
      `${session}/messages/credit.ts`,
      '    return this.#received <= this.#granted\n',
      '    return true\n',
    ),
    by: {
      test: `${sessionTest}/protocol.test.ts`,
      title: 'a peer that overruns the credit of the session is refused',
    },
  },
  {
    name: 'credit-kept',
    what: 'data that a reader leaves unread at the end of a stream keeps its credit, and sessions stall',
    edits: edit(
      `${session}/streams/session-stream.ts`,
      '    const isReceiving = !this.#input.isDone\n',
      '    const isReceiving = !this.#input.isDone\n    if (!isReceiving) return\n',
    ),
    by: {
      test: `${sessionTest}/stream-credit.test.ts`,
      title: 'a reader that leaves by stop() behind a finish gives back what it has not read',
    },
  },
  {
    name: 'lost-fin',
    what: 'the end of a stream is not sent, and its reader waits forever',
    edits: edit(
      `${session}/streams/stream-turns.ts`,
      ' | (isLast ? streamFlags.fin : 0)\n',
      ' | (isLast && bytes === 1 ? streamFlags.fin : 0)\n',
    ),
    by: simulated('session'),
  },
  {
    name: 'lost-reset',
    what: 'a stream that was abandoned stays open for its reader',
    edits: edit(
      `${session}/streams/stream-table.ts`,
      '    if (!stream.isOpening) this.#turns.control(stream, encodeFrame.streamReset(stream.id, code))\n',
      '',
    ),
    by: {
      test: `${sessionTest}/model.fuzz.test.ts`,
      title: 'sessions and streams do what the model says, in any order of events',
    },
  },
  {
    name: 'overtaking',
    what: 'a short message overtakes messages that were sent before it',
    edits: edit(
      `${session}/messages/sender.ts`,
      '      this.#outbox.isEmpty &&\n      this.window.admits() &&\n      !writer.isBlocked &&\n',
      '',
    ),
    by: {
      test: `${sessionTest}/sender.test.ts`,
      title:
        'a message behind those that wait for the transport waits too, however short and whatever the credit',
    },
  },
  {
    name: 'asked-twice',
    what: 'a request whose session broke is sent again, and handled twice',
    edits: edit(
      'packages/fabric/src/messenger.ts',
      '          : ask(link, type, bytes, options, types)\n',
      '          : ask(link, type, bytes, options, types).catch(() => this.#parts.targets.through(to, options, (opened) => ask(opened, type, bytes, options, types)))\n',
    ),
    by: simulated('session'),
  },
  {
    name: 'token-kept',
    what: 'a join token admits every agent that knows it',
    edits: edit(
      'packages/identity/src/trust/join-token.ts',
      'const { wasThere, durable } = this.#document.remove(hash)',
      'const [wasThere, durable] = [true, Promise.resolve()]',
    ),
    by: simulated('joining'),
  },
  {
    name: 'admitted-before-durable',
    what: 'an agent is admitted before the use of its token is on disk, so the token is valid again after a crash',
    edits: edit(`${access}/token-use.ts`, '  await durable\n', '  void durable\n'),
    by: simulated('joining'),
  },
  {
    name: 'task-given-twice',
    what: 'two workers get the same task',
    edits: edit(
      'packages/fabric/src/tasks/task-board.ts',
      "      if (entry.state === 'pending' && (",
      "      if ((entry.state === 'pending' || entry.state === 'assigned') && (",
    ),
    by: simulated('coordinator'),
  },
  {
    name: 'report-taken-twice',
    what: 'two results of one task are both counted',
    edits: edit(
      'packages/fabric/src/tasks/task-board.ts',
      "entry.state === 'done' ? 'duplicate' : 'accepted'",
      "'accepted'",
    ),
    by: simulated('coordinator'),
  },
  {
    name: 'lost-worker-keeps-task',
    what: 'the task of a lost worker waits for its deadline, or forever',
    edits: edit(
      'packages/fabric/src/tasks/coordinator.ts',
      '    const freed = this.#board.workerLost(worker)\n',
      '    const freed: string[] = []\n',
    ),
    by: simulated('coordinator'),
  },
  {
    name: 'announced-before-durable',
    what: 'a round is announced before it is on disk, so it is trained again after a crash',
    edits: edit(
      'features/learning/src/rounds/engine.ts',
      '      await task.save()',
      '      if (round % 2 === 0) await task.save()',
    ),
    by: simulated('swarm'),
  },
  {
    name: 'keys-of-the-ended',
    what: 'the keys of a session that has ended stay in memory',
    edits: edit(`${session}/records/key-slots.ts`, '    this.at(slot).fill(0)\n', ''),
    by: {
      test: `${sessionTest}/wiped-keys.e2e.test.ts`,
      title: 'a session that is lost takes its keys with it, on both sides',
    },
  },
  {
    name: 'resumed-unasked',
    what: 'an agent whose trust was taken away comes back with its ticket',
    edits: edit(
      `${session}/establishment.ts`,
      '      decision = this.#environment.authorize(candidate)\n',
      "      decision = established.pattern === 'NNpsk0' ? { isAdmitted: true, roles: [] } : this.#environment.authorize(candidate)\n",
    ),
    by: {
      test: `${sessionTest}/resumption.test.ts`,
      title: 'a peer that lost its trust is refused although it has a ticket',
    },
  },
  {
    name: 'ticket-unspent',
    what: 'a resumption ticket is valid for more than one handshake',
    edits: edit(`${session}/handshake/resumed-handshake.ts`, '  resumptions.spend(ticket)\n', ''),
    by: {
      test: `${sessionTest}/resumption.test.ts`,
      title: 'a hello that was held back is outside the window, and its ticket is spent',
    },
  },
  {
    name: 'ticket-for-ever',
    what: 'each resumption extends the ticket, so there is never a full handshake again',
    edits: edit(
      `${session}/handshake/resumptions.ts`,
      'resumption.expiresMs ?? nowMs + this.#lifetimeMs\n',
      'nowMs + this.#lifetimeMs\n',
    ),
    by: {
      test: `${sessionTest}/resumption.test.ts`,
      title: 'tickets end an hour after the full handshake, however often they were renewed',
    },
  },
  {
    name: 'resumption-unconfirmed',
    what: 'an initiator does not have to prove that it has the keys of a resumed session',
    edits: edit(
      `${session}/handshake/resumed-handshake.ts`,
      '    if (!equalConstantTime(bytes, this.#expected)) {\n',
      '    if (bytes.length > 2 ** 20) {\n',
    ),
    by: {
      test: `${sessionTest}/resumption.fuzz.test.ts`,
      title: 'a confirmation of any bytes is refused',
    },
  },
  {
    name: 'lane-main-key',
    what: 'a lane encrypts with the key and the nonces of the main byte stream',
    edits: [
      {
        file: `${session}/streams/lane-secrets.ts`,
        find: '    take: (streamId) => chains[streamId % 2]?.take(Math.floor(streamId / 2)),\n',
        replace: '    take: () => own.slice(),\n',
      },
      {
        file: `${session}/streams/lane-secrets.ts`,
        find: '  const chains = [0, 1].map((opener) => {\n',
        replace: '  const own = secret.slice()\n  const chains = [0, 1].map((opener) => {\n',
      },
    ],
    by: {
      test: `${sessionTest}/lanes.test.ts`,
      title: 'a record of the main stream opens on no lane',
    },
  },
  {
    name: 'lanes-share-key',
    what: 'all lanes encrypt with the same key and the same nonces',
    edits: edit(
      `${session}/streams/lane-secrets.ts`,
      'chains[streamId % 2]?.take(Math.floor(streamId / 2))',
      "hkdfExpand('sha256', secret, laneLabel, secretBytes)",
    ),
    by: {
      test: `${sessionTest}/lanes.test.ts`,
      title: 'records of one lane open on no other',
    },
  },
  {
    name: 'window-unbounded',
    what: 'the window grows with the peer’s rate without a limit',
    edits: edit(
      `${session}/messages/window.ts`,
      'Math.min(2 * this.bytes, max)',
      'Math.max(2 * this.bytes, max)',
    ),
    by: {
      test: `${sessionTest}/window.test.ts`,
      title: 'a window grows to one and a half times what comes in a round trip, and no further',
    },
  },
  {
    name: 'tag-unchecked',
    what: 'a short record opens although it was changed',
    edits: edit(
      'packages/crypto/src/wasm/chacha20-poly1305.ts',
      'isGenuine.set(i64.eqz(differs))',
      'isGenuine.set(i64.eqz(i64.const(0)))',
    ),
    by: {
      test: 'packages/crypto/test/chacha-wasm.test.ts',
      title: 'every changed bit of a sealed message, its associated data, key or nonce is refused',
    },
  },
  {
    name: 'tag-half-checked',
    what: 'only half of the tag of a short record is checked, so an attacker has to guess 64 bits',
    edits: edit(
      'packages/crypto/src/wasm/chacha20-poly1305.ts',
      '        i64.xor(high.get, i64.load(zero, at.tag + 8)),\n',
      '        i64.const(0),\n',
    ),
    by: {
      test: 'packages/crypto/test/chacha-wasm.test.ts',
      title: 'every changed bit of a sealed message, its associated data, key or nonce is refused',
    },
  },
  {
    name: 'data-unauthenticated',
    what: 'the tag of a short record does not cover its header',
    edits: edit(
      'packages/crypto/src/wasm/chacha20-poly1305.ts',
      '      blocks(i32.const(at.ad), adEnd, i64.const(1)),\n',
      '',
    ),
    by: {
      test: 'packages/crypto/test/chacha-wasm.test.ts',
      title: 'every changed bit of a sealed message, its associated data, key or nonce is refused',
    },
  },
  {
    name: 'datagram-repeated',
    what: 'a recorded datagram is accepted again',
    edits: edit(`${session}/datagrams/datagram.ts`, '    state.window.mark(counter)\n', ''),
    by: {
      test: `${sessionTest}/datagram.test.ts`,
      title: 'loss and reordering harm nothing, and a doubled datagram is opened once',
    },
  },
  {
    name: 'amplification',
    what: 'a false source address gets more bytes than were sent in its name, so attacks are amplified',
    edits: edit(
      'packages/fabric/src/datagrams/paths.ts',
      '    return path.sentBytes + bytes <= amplificationMax * path.receivedBytes\n',
      '    return path.sentBytes + bytes > 0\n',
    ),
    by: {
      test: 'packages/fabric/test/datagram-paths.fuzz.test.ts',
      title:
        'whatever happens, an unproved address costs at most three times its bytes, and a channel knows few',
    },
  },
  {
    name: 'pool-unbounded',
    what: 'an agent opens as many sessions as it knows peers',
    edits: edit(
      'packages/fabric/src/connections/pool.ts',
      'this.#dialling < this.#options.sessionsMax\n',
      'this.#dialling < Number.POSITIVE_INFINITY\n',
    ),
    by: {
      test: 'packages/node/test/connections/connections.sim.test.ts',
      title:
        'a session is used again and again; beyond the most that may be open the one idle longest makes room',
    },
  },
  {
    name: 'handled-forgotten',
    what: 'a new session forgets which acknowledged messages were handled, so they are handled twice',
    edits: edit(
      'packages/fabric/src/delivery/delivery-receiver.ts',
      '    raiseFloor(memory, frame.floor)\n',
      "    raiseFloor(memory, frame.floor)\n    if (kind === 'sync') memory.expected = frame.floor\n",
    ),
    by: simulated('delivery'),
  },
  {
    name: 'pending-dropped',
    what: 'acknowledged messages that were on their way when a session ended are never sent again',
    edits: edit(
      'packages/fabric/src/delivery/delivery-sender.ts',
      '    outbox.again = outbox.flight.values()\n',
      '    outbox.flight.clear()\n',
    ),
    by: simulated('delivery'),
  },
  {
    name: 'any-issuer',
    what: 'the holder of any certificate can issue others, for any name',
    edits: edit(
      `${x509}/path/path-builder.ts`,
      '  const isAuthority = issuer.basicConstraints?.isAuthority === true\n',
      '  const isAuthority = true\n',
    ),
    by: {
      test: `${identityTest}/certificate-verifier.test.ts`,
      title: 'a chain that does not hold is refused with its reason',
    },
  },
  {
    name: 'ceiling-ignored',
    what: 'an authority passes on rights that it does not have',
    edits: edit(
      `${x509}/path/certificate-policy.ts`,
      '    mask &= own.value\n',
      '    if (index === 0) mask = own.value\n',
    ),
    by: {
      test: `${identityTest}/certificate-verifier.test.ts`,
      title: "an agent's chain of ed25519 keys is verified, and says who may do what",
    },
  },
  {
    name: 'binding-copied',
    what: 'a certificate is valid for any agent whose binding was copied into it',
    edits: edit(
      `${x509}/certificate/agent-binding.ts`,
      "  return isSigned ? ok(agentIdOf(agentKey)) : err('agent_binding_signature')\n",
      '  return ok(agentIdOf(agentKey))\n',
    ),
    by: {
      test: `${identityTest}/certificate.test.ts`,
      title: 'a certificate and an agent are bound by the signatures of both',
    },
  },
  {
    name: 'revoked-remembered',
    what: 'a certificate that was verified before is still accepted after its revocation',
    edits: edit(
      `${x509}/path/certificate-verifier.ts`,
      '    this.#epoch += 1\n    this.#results.clear()\n',
      '',
    ),
    by: {
      test: `${identityTest}/revocation.test.ts`,
      title: 'a revoked certificate is refused from the moment the list comes, cached or not',
    },
  },
  {
    name: 'list-of-anybody',
    what: 'any agent can write revocation lists in the name of an authority',
    edits: edit(
      `${x509}/revocation/revocation-lists.ts`,
      "  if (signer.keyUsage?.includes('cRLSign') === false) return false\n",
      '  if (signer) return true\n',
    ),
    by: {
      test: `${identityTest}/revocation.test.ts`,
      title: 'another key of the authority may sign its list, and nobody that takes its name',
    },
  },
  {
    name: 'responder-of-anybody',
    what: 'the holder of any certificate of an authority can sign OCSP answers',
    edits: edit(
      `${x509}/revocation/ocsp-response.ts`,
      'usages.includes(keyPurposeOids.ocspSigning) && ',
      'usages && ',
    ),
    by: {
      test: `${identityTest}/revocation.test.ts`,
      title: 'an answer counts from the issuer or whom it delegated, in its time, to its question',
    },
  },
  {
    name: 'loops-unbounded',
    what: 'a large number of cross signatures keeps an agent busy',
    edits: edit(`${x509}/path/path-builder.ts`, '    this.#steps += 1\n', ''),
    by: {
      test: `${identityTest}/certificate-verifier.test.ts`,
      title:
        'a web of cross signatures is given up, and a path through it is found where there is one',
    },
  },
  {
    name: 'ceiling-exceeded',
    what: 'an authority grants capabilities that it does not have',
    edits: edit(
      `${authority}/issuing/issuance-policy.ts`,
      "  return hasCapabilities(ceiling, capabilities) ? undefined : 'capabilities_above_issuer'\n",
      '  return hasCapabilities(ceiling, 0) ? undefined : undefined\n',
    ),
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'an issuer refuses by name what its policy does not hold',
    },
  },
  {
    name: 'host-suffix',
    what: 'an authority for example.org signs for notexample.org',
    edits: edit(`${authority}/issuing/issuance-policy.ts`, 'lower.endsWith(`.', 'lower.endsWith(`'),
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'an issuer refuses by name what its policy does not hold',
    },
  },
  {
    name: 'issued-before-durable',
    what: 'after a crash the authority does not know a certificate that it has issued, and cannot revoke it',
    edits: edit(
      `${authority}/issuing/issuance.ts`,
      'const refusal = await parts.register.write(',
      'const refusal = void parts.register.write(',
    ),
    by: {
      test: `${authorityTest}/crash.e2e.test.ts`,
      title: 'what an authority has answered outlives its sudden death',
    },
  },
  {
    name: 'revocation-forgotten',
    what: 'a revocation that was not on its list because of a crash never gets onto one',
    edits: edit(
      `${authority}/revocation/list-publisher.ts`,
      'row === undefined || Number(row.revocations) < revocations',
      'row === undefined || revocations < 0',
    ),
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'a revocation that a crash kept from its list is on the next one',
    },
  },
  {
    name: 'renewed-for-another',
    what: 'the holder of a certificate can renew it in the name of another agent',
    edits: edit(`${authority}/issuing/issuance.ts`, "return err('agent_mismatch')", 'void 0'),
    by: {
      test: `${authorityTest}/certificate-authority.test.ts`,
      title: 'a renewed certificate belongs to the agent of the old one',
    },
  },
  {
    name: 'distrusted-root-speaks',
    what: 'a stolen root can name its successor',
    edits: edit(
      `${authority}/revocation/trust-bundle.ts`,
      '!bundle.distrusted.includes(keyFingerprint(root))',
      'keyFingerprint(root).length > 0',
    ),
    by: {
      test: `${authorityTest}/trust-bundle.test.ts`,
      title: 'a bundle is refused that is changed, or signed by whom it distrusts',
    },
  },
  {
    name: 'mail-acknowledged-early',
    what: 'acknowledged mail is lost after a power failure',
    edits: edit(
      `${mailbox}/incoming.ts`,
      'Promise.all([store.settled(), ',
      'Promise.all([void store.settled().catch(() => {}), ',
    ),
    by: simulated('mailbox'),
  },
  {
    name: 'mail-answer-forgotten',
    what: 'after a crash, a repeated call waits forever for a receipt that has arrived already',
    edits: edit(
      `${mailbox}/receipt-intake.ts`,
      'if (isKeyed) this.#parts.keys.answered(batch.to, entry.id, receiptAt(batch, index))',
      'void isKeyed',
    ),
    by: simulated('mailbox'),
  },
  {
    name: 'presence-unsigned',
    what: 'a member can announce that another one has left',
    edits: edit(
      `${mesh}/membership/presence.ts`,
      'if (!verify(fields.publicKey, concatBytes(domain, body), signature))',
      'if (!verify && fields !== undefined && signature !== undefined && domain !== undefined)',
    ),
    by: {
      test: `${meshTest}/membership.test.ts`,
      title: 'nobody says hello or goodbye for another',
    },
  },
  {
    name: 'presence-replayed',
    what: 'an old announcement brings back a member that has left',
    edits: edit(
      `${mesh}/membership/register.ts`,
      '    if (presence.incarnation <= entry.presence.incarnation) return\n',
      '    if (presence === entry.presence) return\n',
    ),
    by: {
      test: `${meshTest}/membership.test.ts`,
      title: 'old words are no news, and after a day nobody can repeat them',
    },
  },
  {
    name: 'partition-for-ever',
    what: 'the halves of a mesh that was split never find each other again',
    edits: edit(
      `${mesh}/membership/exchange.ts`,
      '...someOf(lost, lostPerRound, random)]',
      '...someOf(lost, 0 * lostPerRound, random)]',
    ),
    by: simulated('membership'),
  },
  {
    name: 'refutation-unheard',
    what: 'a member that has refuted an accusation still counts as failed',
    edits: edit(
      `${mesh}/membership/register.ts`,
      '    this.#suspicions.clear(entry)\n    table.change(',
      '    table.change(',
    ),
    by: simulated('membership'),
  },
  {
    name: 'gossip-passed-on-unread',
    what: 'a member forwards messages that its validator has refused',
    edits: edit(
      `${mesh}/gossip/intake.ts`,
      "      else if (verdict !== 'accept') return this.#refuse(taken, verdict)\n",
      '',
    ),
    by: {
      test: `${meshTest}/gossip.test.ts`,
      title: 'what a validator rejects is held against the peer, and what it ignores is not',
    },
  },
  {
    name: 'raft-unsynced',
    what: 'a node confirms entries that a loss of power can take from its disk',
    edits: edit(
      `${raft}/outbox.ts`,
      'mustSync = entries.length > 0 || snapshot',
      'mustSync = snapshot',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-voted-twice',
    what: 'a node forgets its vote when it loses its power, and helps two leaders to the same term',
    edits: edit(
      `${raft}/raft-node.ts`,
      '    this.#vote = hardState.vote\n',
      '    this.#vote = undefined\n',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-lost-log-votes',
    what: 'a node whose disk has lost its log votes before it has caught up',
    edits: edit(
      `${raft}/raft-node.ts`,
      'if (!this.isRecovering) this.#vote = undefined',
      'this.#vote = undefined',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-vote-forgotten',
    what: 'a node that asks for an election forgets its own vote',
    edits: edit(
      `${raft}/raft-node.ts`,
      "      this.role = 'pre-candidate'\n",
      "      this.role = 'pre-candidate'\n      this.#vote = undefined\n",
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-old-log-elected',
    what: 'a node leads that lacks what was decided',
    edits: edit(
      `${raft}/raft-node.ts`,
      'if (!mayVote || !isAtLeast(last, this.log.last)) {',
      'if (!mayVote || !isAtLeast(last, last)) {',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-old-term-counted',
    what: 'entries of earlier terms are committed by counting, and lost again (Raft, figure 8)',
    edits: edit(
      `${raft}/leadership.ts`,
      'Number.isFinite(index) && log.termAt(index) === term',
      'Number.isFinite(index) && term > 0',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-one-majority',
    what: 'during a change of members, the majority before it is not asked',
    edits: edit(
      `${raft}/quorum.ts`,
      '  return Math.min(majorityIndex(voters, indexOf), majorityIndex(outgoing, indexOf))\n',
      '  return majorityIndex(voters.length > 0 ? voters : outgoing, indexOf)\n',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-changes-overlap',
    what: 'two changes of members at a time leave two majorities without a common node',
    edits: edit(
      `${raft}/leadership.ts`,
      '    if (this.#changeIndex > this.#parts.log.applied) return false\n',
      '',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-applied-early',
    what: 'entries take effect before they are committed',
    edits: edit(
      `${raft}/outbox.ts`,
      'committed : Math.min(committed, saved)\n',
      'committed : saved\n',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-read-alone',
    what: 'a leader that was replaced answers reads with old values',
    edits: edit(
      `${raft}/leadership.ts`,
      "if (options.reads === 'lease') this",
      'if (options.reads !== undefined) this',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-read-early',
    what: 'a new leader answers reads before it knows what is committed',
    edits: edit(
      `${raft}/leadership.ts`,
      'if (log.termAt(log.committed) !== term) {',
      'if (log.termAt(log.committed) === undefined) {',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-previous-unchecked',
    what: 'a follower takes entries after one that the leader does not have',
    edits: edit(
      `${raft}/log.ts`,
      '    if (!this.has(before)) return undefined\n',
      '    if (this.termAt(before.index) === undefined) return undefined\n',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-heartbeat-commits',
    what: 'a heartbeat makes a follower commit entries that differ from the leader’s',
    edits: edit(
      `${raft}/replication.ts`,
      'const commit = Math.min(progress.match, log.committed)',
      'const commit = log.committed',
    ),
    by: simulated('raft'),
  },
  {
    name: 'raft-snapshot-lost',
    what: 'a follower that misses a snapshot never gets another one',
    edits: edit(
      `${raft}/replication.ts`,
      '      if (progress.snapshotAge < this.#parts.options.snapshotTicks) continue\n',
      '      if (progress.snapshotAge > 0) continue\n',
    ),
    by: simulated('raft'),
  },
  ...plantedPbftBugs,
  ...plantedStoreBugs,
  ...plantedDagBugs,
  ...plantedVaultBugs,
  ...plantedLieBugs,
  ...plantedJobBugs,
  ...plantedGateBugs,
  ...plantedStormBugs,
]
