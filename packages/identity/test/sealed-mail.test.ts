// Mail that others carry and keep: they learn nothing of it, and cannot change, make or re-address it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import {
  AgentKeys,
  createPeerRecord,
  inspectSealedMail,
  MailKeys,
  MemoryKey,
  openEnvelope,
  openSealedMail,
  type PeerRecord,
  ProvidedAgentKeys,
  type SealedMail,
  sealEnvelope,
  sealedMailOverheadBytesMax,
  sealMail,
} from '@myelin/identity'
import { decodeEnvelope, type Envelope, encodeEnvelope } from '@myelin/wire'
import * as fc from 'fast-check'
import * as hpke from 'hpke'

const nowMs = 1_800_000_000_000
const hourMs = 3_600_000
const random = systemRandom

interface Party {
  readonly keys: AgentKeys
  readonly mailKeys: MailKeys
  readonly record: PeerRecord
}

async function party(): Promise<Party> {
  const keys = AgentKeys.generate(random)
  const mailKeys = await MailKeys.open(keys, { store: memoryStore(), random }, nowMs)
  return { keys, mailKeys, record: recordOf(keys, mailKeys) }
}

function recordOf(keys: AgentKeys, mailKeys: MailKeys): PeerRecord {
  const staticKey = keys.staticKey.publicKey
  return createPeerRecord(keys, { sequence: 1, nowMs, staticKey, keys: [mailKeys.current] })
}

const [alice, bob, mallory] = [await party(), await party(), await party()]
const mail = {
  id: new Uint8Array(16).fill(5),
  createdMs: nowMs,
  expiresMs: nowMs + hourMs,
  type: 'task-assignment',
  payload: utf8Encode('the plan'),
}

async function seal(
  from: Party = alice,
  to: Party = bob,
  parts: Partial<SealedMail> = {},
): Promise<Uint8Array> {
  const options = { signer: from.keys, record: to.record, random }
  return (await sealMail({ ...mail, ...parts }, options)) as Uint8Array
}

const open = (bytes: Uint8Array, by: Party = bob, atMs = nowMs) =>
  openSealedMail(bytes, { self: by.keys.publicKey, keys: by.mailKeys, nowMs: atMs })

const fault = (bytes: Uint8Array, by: Party = bob, atMs = nowMs) => {
  const opened = open(bytes, by, atMs)
  return opened.ok ? 'none' : opened.fault
}

test('mail opens for its recipient and says who sealed it', async () => {
  const opened = open(await seal())
  assert.ok(opened.ok)
  const { from, to, ...rest } = opened.value
  assert.deepEqual(
    [from, to].map(Buffer.from),
    [alice, bob].map(({ keys }) => Buffer.from(keys.publicKey)),
  )
  assert.deepEqual({ ...rest, id: rest.id.slice(), payload: rest.payload.slice() }, mail)
})

test('whoever carries it sees addresses and time, not what it is', async () => {
  const sealed = await seal()
  const head = inspectSealedMail(sealed, nowMs)
  assert.ok(head.ok)
  assert.deepEqual(Object.keys(head.value).sort(), ['createdMs', 'expiresMs', 'from', 'id', 'to'])
  const text = Buffer.from(sealed).toString('latin1')
  assert.equal(text.includes('task-assignment') || text.includes('the plan'), false)
  assert.equal(fault(sealed, mallory), 'mail_for_another')
  // Types and payloads of about one length cannot be told apart.
  const others = [
    await seal(alice, bob, { type: 'data' }),
    await seal(alice, bob, { type: 'echo' }),
  ]
  assert.deepEqual([...new Set(others.map(({ length }) => length))], [sealed.length])
})

test('an HPKE of others opens what is inside the envelope', async () => {
  const suite = new hpke.CipherSuite(
    hpke.KEM_MLKEM768_X25519,
    hpke.KDF_HKDF_SHA256,
    hpke.AEAD_AES_256_GCM,
  )
  const pair = await suite.GenerateKeyPair()
  const publicKey = await suite.SerializePublicKey(pair.publicKey)
  const staticKey = bob.keys.staticKey.publicKey
  const keys = [{ algorithm: 'x-wing', publicKey } as const]
  const record = createPeerRecord(bob.keys, { sequence: 1, nowMs, staticKey, keys })
  const envelope = openEnvelope(
    (await sealMail(mail, { signer: alice.keys, record, random })) as Uint8Array,
  )
  assert.ok(envelope.ok)
  const { payload, from, to, id } = envelope.value
  const time = Buffer.alloc(8)
  time.writeBigUInt64BE(BigInt(nowMs))
  const content = await suite.Open(pair, payload.slice(17, 17 + 1120), payload.slice(17 + 1120), {
    info: concatBytes(utf8Encode('myelin sealed mail v1'), from, to),
    aad: concatBytes(id, time, payload.subarray(0, 17)),
  })
  const expected = '\x0ftask-assignment\0\0\0\x08the plan'
  assert.equal(Buffer.from(content).toString('latin1'), expected.padEnd(64, '\0'))
})

test('no byte can be changed, cut or added', async () => {
  const sealed = await seal()
  for (let at = 0; at < sealed.length; at += at < 300 || at > sealed.length - 200 ? 1 : 37) {
    const changed = sealed.with(at, (sealed[at] as number) ^ 1)
    assert.notEqual(fault(changed), 'none', `byte ${at}`)
    assert.equal(inspectSealedMail(changed, nowMs).ok, false)
  }
  assert.notEqual(fault(sealed.subarray(0, -1)), 'none')
  assert.notEqual(fault(concatBytes(sealed, Uint8Array.of(0))), 'none')
})

/** The envelope with other fields, signed by whoever can sign. */
async function resigned(change: Partial<Envelope>, signer: AgentKeys): Promise<Uint8Array> {
  const decoded = decodeEnvelope(await seal())
  assert.ok(decoded.ok)
  return sealEnvelope({ ...decoded.value, from: signer.publicKey, ...change }, signer)
}

test('sealed bytes are worth nothing under another name, to another agent, at another time', async () => {
  // Mallory passes the plan off as her own, without knowing it.
  assert.equal(fault(await resigned({}, mallory.keys)), 'mail_seal')
  // Even the sender cannot let one seal be good for two mails.
  for (const change of [{ id: new Uint8Array(16) }, { timestampMs: nowMs + 1 }])
    assert.equal(fault(await resigned(change, alice.keys)), 'mail_seal')
  const toMallory = await resigned({ to: mallory.keys.publicKey }, alice.keys)
  assert.equal(fault(toMallory, mallory), 'mail_key_unknown')
  assert.equal(fault(toMallory), 'mail_for_another')
  const decoded = decodeEnvelope(await seal())
  assert.ok(decoded.ok)
  const readdressed = encodeEnvelope({ ...decoded.value, to: mallory.keys.publicKey })
  assert.equal(fault(readdressed, mallory), 'envelope_signature')
  const later = decoded.value.payload.slice()
  later[8] = (later[8] as number) ^ 1
  assert.equal(fault(await resigned({ payload: later }, alice.keys)), 'mail_seal')
  assert.equal(fault(await resigned({ type: 'data' }, alice.keys)), 'mail_not_sealed')
})

test('mail out of its time is refused by name', async () => {
  const sealed = await seal()
  assert.equal(fault(sealed, bob, nowMs + hourMs - 1), 'none')
  assert.equal(fault(sealed, bob, nowMs + hourMs), 'mail_expired')
  assert.equal(fault(sealed, bob, nowMs - hourMs), 'none')
  assert.equal(fault(sealed, bob, nowMs - 25 * hourMs), 'mail_not_yet_valid')
  const timestampMs = nowMs - 30 * 24 * hourMs
  assert.equal(fault(await resigned({ timestampMs }, alice.keys)), 'mail_lifetime')
})

test('mail that expires is not valid for longer than the record whose key it is sealed to', async () => {
  const head = inspectSealedMail(
    await seal(alice, bob, { createdMs: nowMs + 1, expiresMs: nowMs + 1000 * hourMs }),
    nowMs,
  )
  assert.equal(head.ok && head.value.expiresMs, bob.record.expiresMs)
})

test('an agent without a mail key gets none, and an agent with its key in a provider can send', async () => {
  const staticKey = bob.keys.staticKey.publicKey
  const bare = createPeerRecord(bob.keys, { sequence: 1, nowMs, staticKey })
  assert.equal(await sealMail(mail, { signer: alice.keys, record: bare, random }), undefined)
  const provided = new ProvidedAgentKeys(MemoryKey.generate('ed25519'), alice.keys.staticKey)
  const sealed = await sealMail(mail, { signer: provided, record: bob.record, random })
  assert.equal(fault(sealed as Uint8Array), 'none')
})

test('any payload comes out as it went in, with little around it', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 5000 }), async (payload) => {
      const sealed = await seal(alice, bob, { payload })
      assert.ok(sealed.length <= sealedMailOverheadBytesMax + payload.length * 1.125)
      const opened = open(sealed)
      assert.ok(opened.ok && Buffer.from(opened.value.payload).equals(payload))
    }),
    { numRuns: 50 },
  )
})
