// Handshakes of P-256, as agents in FIPS mode run them. The key alone chooses the curve, so these
// tests need no provider; runtime/node/test/fips has those that do.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair, P256StaticKey } from '@myelin/crypto'
import {
  AgentKeys,
  MemoryKey,
  type P256Companion,
  prepareP256Companion,
  signPeerRecord,
} from '@myelin/identity'
import {
  acceptSession,
  type DialSessionOptions,
  dialSession,
  Resumptions,
  type SessionEnvironment,
} from '@myelin/session'
import { verifies } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'
import { packetHeaderBytes } from '@myelin/wire'
import { awaitHandshake, beginHandshake } from '../src/handshake/handshake.ts'
import { connect, type Party, party, wire } from './pair.ts'

verifies('R105')

const newKeys = () => AgentKeys.generate(systemRandom)
const resumptions = () => new Resumptions({ clock: systemClock })

function fipsParty(): Party {
  const [signing, staticKey] = [Ed25519KeyPair, P256StaticKey] as const
  const keys = new AgentKeys(signing.generate(systemRandom), staticKey.generate(systemRandom))
  return party({ keys, resumptions: resumptions() })
}

async function ordinaryParty(more: Partial<SessionEnvironment> = {}): Promise<Party> {
  const keys = (more.keys as AgentKeys | undefined) ?? newKeys()
  const companion = await prepareP256Companion(keys, systemRandom)
  return party({ keys, companion, resumptions: resumptions(), ...more })
}

/** Connects, and returns the pattern and the first byte of the caller's first message. */
async function call(from: Party, to: Party, options: Partial<DialSessionOptions> = {}) {
  const [near, far] = await wire()
  const written: Uint8Array[] = []
  const write = near.write.bind(near)
  const record: ByteStream['write'] = (bytes, ...rest) => {
    written.push(Uint8Array.from(bytes))
    return write(bytes, ...rest)
  }
  const { environment, handlers } = from
  const dialing = { handlers, expected: to.keys.agent, ...options }
  const [session] = await Promise.all([
    dialSession(Object.assign(near, { write: record }), environment, dialing),
    acceptSession(far, to.environment, { handlers: to.handlers }),
  ])
  await session.close()
  return [session.pattern, written[0]?.[packetHeaderBytes]]
}

test('agents with P-256 keys use XX, XK and resumption on that curve', async () => {
  const [alice, bob, carol] = [fipsParty(), fipsParty(), fipsParty()]
  assert.deepEqual(await call(alice, bob), ['XXhfs', 0x42])
  assert.deepEqual(await call(alice, bob), ['NNpsk0', 0x45])
  const { staticKey } = bob.record
  assert.deepEqual(await call(carol, bob, { staticKey, hybrid: false }), ['XKhfs', 0x41])
})

test('an ordinary agent calls one with a P-256 key, is called by it, and resumes', async () => {
  const [plain, fips, other] = [await ordinaryParty(), fipsParty(), fipsParty()]
  // It does not know the key, so it begins with X25519 and is asked to begin again.
  assert.deepEqual(await call(plain, fips), ['XXhfs', 0x02])
  assert.deepEqual(await call(plain, fips), ['NNpsk0', 0x45])
  assert.deepEqual(await call(plain, other, { staticKey: other.record.staticKey }), ['XKhfs', 0x41])
  const [caller, { staticKey }] = [fipsParty(), plain.record]
  assert.deepEqual(await call(caller, plain, { staticKey }), ['XXhfs', 0x42])
  assert.deepEqual(await call(caller, plain, { staticKey }), ['NNpsk0', 0x45])
})

test('an agent without a companion key is refused for its suite, in both directions', async () => {
  await assert.rejects(connect(party(), fipsParty()), { code: 'SESSION_SUITE', message: /FIPS/ })
  await assert.rejects(connect(fipsParty(), party()), { code: 'SESSION_SUITE' })
})

test('a companion key needs the signature of the agent, for its present static key', async () => {
  const keys = newKeys()
  const made = async (signer: AgentKeys) => (await prepareP256Companion(signer, systemRandom))()
  const own = await made(keys)
  const wrong: P256Companion[] = [
    await made(newKeys()),
    await made(keys.withStaticKey(systemRandom)),
    { key: (await made(keys)).key, proof: own.proof },
    { ...own, proof: own.proof.subarray(0, 63) },
    { ...own, proof: Uint8Array.of(...own.proof, 0) },
    { ...own, proof: new Uint8Array(0) },
  ]
  for (const companion of wrong) {
    const liar = party({ keys, companion: () => companion })
    await assert.rejects(connect(fipsParty(), liar), { code: 'SESSION_STATIC_KEY' })
    await assert.rejects(connect(liar, fipsParty()), { code: 'SESSION_STATIC_KEY' })
  }
})

test('with a hybrid record, the identity key alone cannot name a companion key', async () => {
  const [keys, hybridKey] = [newKeys(), MemoryKey.generate('ml-dsa-65')]
  const fields = { sequence: 1, nowMs: Date.now(), staticKey: keys.staticKey.publicKey }
  const hybrid = await signPeerRecord(keys, fields, hybridKey)
  const thief = await ordinaryParty({ keys, record: () => hybrid })
  await assert.rejects(connect(fipsParty(), thief), { code: 'SESSION_STATIC_KEY' })
  const companion = await prepareP256Companion(keys, systemRandom, hybridKey)
  const owner = party({ keys, companion, record: () => hybrid })
  assert.deepEqual(await call(fipsParty(), owner), ['XXhfs', 0x42])
})

const contextOf = ({ environment, record }: Party) => ({ ...environment, record })

test('two ordinary agents cannot be talked into P-256', async () => {
  const [alice, bob] = [contextOf(await ordinaryParty()), contextOf(await ordinaryParty())]
  const again = beginHandshake(alice, Date.now()).next.receive(Uint8Array.of(0x40), Date.now())
  assert.ok(again.kind === 'continue')
  const accept = awaitHandshake(bob).receive(again.send, Date.now())
  assert.ok(accept.kind === 'continue')
  const outcome = again.next.receive(accept.send, Date.now())
  assert.equal(outcome.kind === 'failed' && outcome.error.code, 'SESSION_STATIC_KEY')
})

test('an agent with a P-256 key asks once, and takes no handshake without ML-KEM', async () => {
  const fips = contextOf(fipsParty())
  const { send } = beginHandshake(contextOf(party()), Date.now())
  const asked = awaitHandshake(fips).receive(send, Date.now())
  assert.ok(asked.kind === 'continue')
  const classic = Uint8Array.of(0x44, ...send.subarray(1))
  const steps = [
    asked.next.receive(send, Date.now()),
    awaitHandshake({ ...fips, requireHybrid: false }).receive(classic, Date.now()),
  ]
  for (const step of steps) assert.equal(step.kind === 'failed' && step.error.code, 'SESSION_SUITE')
})
