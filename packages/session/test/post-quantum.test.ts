// Post-quantum authentication against an attacker who has the Ed25519 and X25519 secrets of its
// victim, and has seen the victim's binding.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { concatBytes } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { AgentKeys, MemoryKey } from '@myelin/identity'
import {
  type Candidate,
  type OwnBinding,
  Resumptions,
  type Session,
  type SessionEnvironment,
  signBinding,
} from '@myelin/session'
import { VirtualClock, verifies } from '@myelin/testkit'
import { encodePacket } from '@myelin/wire'
import { flip, type Rule, tamper } from './interceptor.ts'
import { connect, party } from './pair.ts'
import { attempt, bytes, codeOf, type Outcome } from './scene.ts'

const clock = new VirtualClock()
const now = { random, nowMs: clock.wallMs() }
const refused = 'SESSION_POST_QUANTUM_PROOF'

async function owner(algorithm: 'ml-dsa-65' | 'ml-dsa-87', keys = AgentKeys.generate(random)) {
  const key = MemoryKey.generate(algorithm)
  return { keys, key, binding: await signBinding(keys, key, now) }
}
const [alice, bob] = [await owner('ml-dsa-65'), await owner('ml-dsa-87')]

/** `admitted` has the keys with which peers were finally admitted. */
function side(keys: AgentKeys, binding?: OwnBinding, more: Partial<SessionEnvironment> = {}) {
  const admitted: (string | undefined)[] = []
  const authorize = ({ postQuantumKey, isProofPending }: Candidate) => {
    if (!isProofPending) admitted.push(postQuantumKey)
    return { isAdmitted: true, roles: [] } as const
  }
  const made = party({ clock, keys, postQuantum: () => binding, authorize, ...more })
  return Object.assign(made, { admitted })
}

const textOf = (outcome: Outcome) => `${codeOf(outcome)} ${(outcome as Error).message}`
const digestOf = ({ publicKey }: MemoryKey) => createHash('sha256').update(publicKey).digest('hex')

test('each side that has a key proves it, and a resumed session keeps it', async () => {
  verifies('R283')
  for (const [hasNear, hasFar] of [
    [true, true],
    [true, false],
    [false, true],
    [false, false],
  ]) {
    const tickets = () => ({ resumptions: new Resumptions({ clock }) })
    const caller = side(alice.keys, hasNear ? alice.binding : undefined, tickets())
    const listener = side(bob.keys, hasFar ? bob.binding : undefined, tickets())
    listener.onMessage = (message) => message.reply(message.payload)
    for (const isResumed of [false, true]) {
      const { near, far } = await connect(caller, listener)
      assert.equal(near.isResumed, isResumed)
      assert.equal(near.postQuantumKey, hasFar ? digestOf(bob.key) : undefined)
      assert.equal(far.postQuantumKey, hasNear ? digestOf(alice.key) : undefined)
      assert.equal(caller.admitted.pop(), near.postQuantumKey)
      assert.equal(listener.admitted.pop(), far.postQuantumKey)
      assert.deepEqual((await near.request('echo', bytes('hello'))).payload, bytes('hello'))
    }
  }
})

test('a side that does not know proofs connects to one with a key, in both roles', async () => {
  const older = party({ clock })
  const newer = side(bob.keys, bob.binding)
  assert.equal((await connect(older, newer)).near.postQuantumKey, undefined)
  assert.equal((await connect(newer, older)).far.postQuantumKey, undefined)
})

test('a copied binding opens no session, as caller or as listener', async () => {
  verifies('R283')
  const copy = { ...(await owner('ml-dsa-65', bob.keys)).binding, encoded: bob.binding.encoded }
  for (const own of [alice.binding, undefined]) {
    const victim = side(alice.keys, own)
    const called = await attempt(victim, side(bob.keys, copy), { token: new Uint8Array(32) })
    // It cannot even read the finish, which has the token.
    assert.match(textOf(called.accepted), /finish_not_sealed/)
    assert.equal(codeOf(called.dialed), refused)
    // The impostor's own check would stop it, so its last packet is made up.
    const rule: Rule = (packet, to, at) => [
      to === 'toResponder' && at === 2 ? encodePacket(0, new Uint8Array(32)) : packet.bytes,
    ]
    const calling = await attempt(side(bob.keys, copy), victim, { rule })
    assert.match(textOf(calling.accepted), /proof_wrong/)
    assert.deepEqual(victim.admitted, [])
  }
})

test('a proof that the real agent gives in another handshake cannot be relayed', async () => {
  // The attacker has all classical keys and the real listener as an oracle, in a handshake of its own.
  const victim = side(alice.keys)
  const otherHash = random.fill(new Uint8Array(32))
  const relaying = {
    ...bob.binding,
    openFinish: (sealed: Uint8Array) => bob.binding.openFinish(sealed, otherHash),
  }
  assert.match(
    textOf((await attempt(victim, side(bob.keys, relaying))).accepted),
    /finish_not_sealed/,
  )
  assert.deepEqual(victim.admitted, [])
})

test('forged, cut, foreign, expired and oversize bindings are refused by name', async () => {
  const { encoded } = bob.binding
  const expired = await signBinding(bob.keys, bob.key, {
    random,
    nowMs: now.nowMs - 30 * 86_400_000,
  })
  const padded = {
    algorithm: bob.key.algorithm,
    publicKey: concatBytes(bob.key.publicKey, Uint8Array.of(0)),
    sign: (message: Uint8Array) => bob.key.sign(message),
  }
  const vouchAt = 2 + bob.key.publicKey.length
  const cases = [
    [flip(encoded, -100), 'binding_signature'],
    [flip(encoded, vouchAt + 64 + 7), 'binding_signature'],
    [flip(encoded, vouchAt + 64 + 8 + 1_183), 'binding_signature'],
    [flip(encoded, vouchAt), 'binding_vouch'],
    [alice.binding.encoded, 'binding_vouch'],
    [encoded.subarray(0, -1), 'binding_malformed'],
    [concatBytes(encoded, Uint8Array.of(0)), 'binding_malformed'],
    [(await signBinding(bob.keys, padded, now)).encoded, 'binding_malformed'],
    [new Uint8Array(40_000), 'binding_oversize'],
    [expired.encoded, 'binding_expired'],
  ] as const
  const victim = side(alice.keys)
  for (const [shown, fault] of cases) {
    const liar = side(bob.keys, { ...bob.binding, encoded: shown })
    const expected = new RegExp(`^${refused} .*${fault}`)
    assert.match(textOf((await attempt(victim, liar)).dialed), expected)
    assert.match(textOf((await attempt(liar, victim)).accepted), expected)
  }
  assert.deepEqual(victim.admitted, [])
})

test('forged, cut, replayed and oversize proofs are refused by name', async () => {
  const pair = () => [side(alice.keys, alice.binding), side(bob.keys, bob.binding)] as const
  const earlier = await attempt(...pair())
  assert.ok((earlier.dialed as Session).isOpen)
  for (const [direction, index] of [
    ['toResponder', 1],
    ['toInitiator', 1],
    ['toResponder', 2],
  ] as const) {
    const changes = [
      (payload: Uint8Array) => flip(payload, 0),
      (payload: Uint8Array) => flip(payload, -1),
      (payload: Uint8Array) => payload.subarray(0, -1),
      (payload: Uint8Array) => concatBytes(payload, new Uint8Array(40_000)),
      () => earlier.middle.seen[direction][index]?.payload ?? assert.fail(),
    ]
    for (const change of changes) {
      const [caller, listener] = pair()
      const { dialed, accepted } = await attempt(caller, listener, {
        rule: tamper(direction, index, change),
      })
      assert.deepEqual(
        [codeOf(dialed), codeOf(accepted), listener.admitted],
        [refused, refused, []],
      )
    }
  }
})
