// Mail that comes by way of others: sealed for us, and what was inside. The seal would stop every mutation, so a twin
// seals and signs them again.

import assert from 'node:assert/strict'
import { ByteWriter, concatBytes, equalBytes, utf8Encode } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { sealHpke } from '@myelin/crypto'
import {
  AgentKeys,
  createPeerRecord,
  inspectSealedMail,
  MailKeys,
  openEnvelope,
  openSealedMail,
  sealEnvelope,
  sealedMailTypeName,
  sealMail,
} from '@myelin/identity'
import { decodeParcel, encodeParcel } from '@myelin/mail'
import { type FuzzTarget, SeededRandom } from '@myelin/testkit'
import { boundsWith, texts } from './bounds.ts'

const nowMs = 1_700_000_000_000
const random = new SeededRandom('sealed mail')
const [alice, bob] = [AgentKeys.generate(random), AgentKeys.generate(random)]
const mailKeys = await MailKeys.open(bob, { store: memoryStore(), random }, nowMs)
const record = createPeerRecord(bob, {
  sequence: 1,
  nowMs,
  staticKey: bob.staticKey.publicKey,
  keys: [mailKeys.current],
})
const mail = { id: new Uint8Array(16), createdMs: nowMs, expiresMs: nowMs + 60_000 }
const contents = [
  { type: 'data', payload: utf8Encode('payload') },
  { type: 'a-long-name-of-a-type', payload: new Uint8Array(300) },
]
const options = { self: bob.publicKey, keys: mailKeys, nowMs }

const samples = await Promise.all(
  contents.map((content) => sealMail({ ...mail, ...content }, { signer: alice, record, random })),
)
const sealedSamples = samples.filter((sample) => sample !== undefined)

const sealedMail: FuzzTarget = {
  name: 'sealed-mail',
  bounds: boundsWith(),
  samples: () => sealedSamples,
  cost: 10,
  decode: (input) => {
    const [opened, seen] = [openSealedMail(input, options), inspectSealedMail(input, nowMs)]
    if (!opened.ok) return undefined
    assert.ok(seen.ok, 'whoever carries it would have refused it')
    assert.ok(
      sealedSamples.some((sample) => equalBytes(sample, input)),
      'forged',
    )
    return input.length
  },
}

const prefix = (openedPayload(sealedSamples[0] as Uint8Array) as Uint8Array).slice(0, 17)

function openedPayload(bytes: Uint8Array): Uint8Array | undefined {
  const envelope = openEnvelope(bytes)
  return envelope.ok ? envelope.value.payload : undefined
}

/** What a sender with a key of its own can put inside. */
const sealedContent: FuzzTarget = {
  name: 'sealed-mail-content',
  bounds: boundsWith(),
  samples: () =>
    contents.map(({ type, payload }) =>
      new ByteWriter()
        .u8(type.length)
        .put(utf8Encode(type))
        .bytes32(payload)
        .put(new Uint8Array(9))
        .finish(),
    ),
  tokens: texts('data', '-', '\xff\xff\xff\xff'),
  cost: 20,
  decode: (input) => {
    const { id, createdMs: timestampMs } = mail
    const [from, to] = [alice.publicKey, bob.publicKey]
    const info = concatBytes(utf8Encode('myelin sealed mail v1'), from, to)
    const ad = new ByteWriter().put(id).u53(timestampMs).put(prefix).finish()
    const sealed = sealHpke(mailKeys.current.publicKey, input, { info, ad, random }) as Uint8Array
    const payload = concatBytes(prefix, sealed)
    const type = sealedMailTypeName
    const message = { version: 1, id, from, to, type, timestampMs, payload }
    const opened = openSealedMail(sealEnvelope(message, alice), options)
    if (opened.ok) return opened.value.payload.length
    assert.equal(opened.fault, 'mail_content')
    return undefined
  },
}

/** What a relay is given beside the sealed mail. */
const parcel: FuzzTarget = {
  name: 'parcel',
  bounds: boundsWith(),
  samples: () =>
    [1, 3].map((count) =>
      encodeParcel({
        priority: 'high',
        entries: Array.from({ length: count }, (_, i) => ({
          priority: 'normal',
          sequence: i + 1,
          id: new Uint8Array(16).fill(i),
        })),
        sealed: utf8Encode('sealed'),
      }),
    ),
  decode: (input) => {
    const decoded = decodeParcel(input)
    if (!decoded.ok) return undefined
    assert.ok(equalBytes(encodeParcel(decoded.value), input), 'one parcel has two encodings')
    return input.length
  },
}

export const mailTargets: readonly FuzzTarget[] = [sealedMail, sealedContent, parcel]
