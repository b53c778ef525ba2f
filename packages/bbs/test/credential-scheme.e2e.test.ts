// Credentials in their thread, with the Rust crate zkryptium as the other implementation.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { hexEncode, utf8Encode } from '@myelin/base'
import { CredentialScheme, proofBytesOf } from '@myelin/bbs'
import { capabilityMaskOf } from '@myelin/identity'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'

verifies('R199')

const scheme = new CredentialScheme()
after(() => scheme[Symbol.asyncDispose]())

const { secretKey, publicKey } = await scheme.keysOf(new Uint8Array(32).fill(1))
const terms = { network: '123e4567-e89b-12d3-a456-426614174000', day: 20_000, publicKey }
const granted = capabilityMaskOf(['forward-propagation', 'weight-sync', 'compression'])
const credential = await scheme.issue(terms, secretKey, granted)
const shown = capabilityMaskOf(['forward-propagation', 'weight-sync'])
const showing = { shown, binding: utf8Encode('one session') }
const proof = await scheme.prove(credential, showing)

test('a proof holds for its session, day, network, key and capabilities alone', async () => {
  assert.equal(await scheme.isProof(proof, terms, showing), true)
  const other = await scheme.keysOf(new Uint8Array(32).fill(2))
  for (const change of [{ day: 20_001 }, { network: 'other' }, { publicKey: other.publicKey }])
    assert.equal(await scheme.isProof(proof, { ...terms, ...change }, showing), false)
  const others = capabilityMaskOf(['forward-propagation', 'compression'])
  for (const change of [{ binding: utf8Encode('another session') }, { shown: others }])
    assert.equal(await scheme.isProof(proof, terms, { ...showing, ...change }), false)
})

test('a capability that was not granted cannot be proved', async () => {
  const lacking = { ...showing, shown: capabilityMaskOf(['backpropagation']) }
  const raised = { ...credential, capabilities: 0xff }
  assert.equal(await scheme.isCredential(credential), true)
  assert.equal(await scheme.isCredential(raised), false)
  for (const one of [credential, raised])
    assert.equal(await scheme.isProof(await scheme.prove(one, lacking), terms, lacking), false)
})

test('proofs have one length whatever they hide, and share no eight bytes', async () => {
  const poorer = await scheme.prove(await scheme.issue(terms, secretKey, shown), showing)
  assert.deepEqual([proof.length, poorer.length], [464, 464])
  const again = Buffer.concat([await scheme.prove(credential, showing), credential.signature])
  for (let at = 0; at + 8 <= proof.length; at += 1)
    assert.ok(!again.includes(Buffer.from(proof.subarray(at, at + 8))))
})

test('a malformed proof is invalid, and one of another length needs no thread', async () => {
  const identity = new Uint8Array(proof).fill(0, 0, 96).fill(0xc0, 0, 1).fill(0xc0, 48, 49)
  for (const bytes of [identity, new Uint8Array(proof.length), proof.map(() => 0xff)])
    assert.equal(await scheme.isProof(bytes, terms, showing), false)
  const closed = new CredentialScheme()
  await closed[Symbol.asyncDispose]()
  await assert.rejects(closed.isProof(proof, terms, showing), { code: 'BASE_THREAD' })
  for (const length of [0, proof.length - 32, proof.length + 32, 1_000_000])
    assert.equal(await closed.isProof(new Uint8Array(length), terms, showing), false)
  for (const none of [0, 0x100]) {
    const bytes = new Uint8Array(proofBytesOf(none))
    assert.equal(await closed.isProof(bytes, terms, { ...showing, shown: none }), false)
  }
})

test("zkryptium and Myelin verify each other's proofs", {
  skip: skipWithoutTool('zkryptium-peer'),
}, async () => {
  const hex = (text: string) => hexEncode(utf8Encode(text))
  const peer = async (verb: string, bytes: Uint8Array, session: string, messages: string) => {
    const header = hex(`myelin credential 1\0${terms.network}\u{0}20000`)
    const words = [verb, hexEncode(publicKey), hexEncode(bytes), header, hex(session), '0,3']
    const run = await runTool('zkryptium-peer', [...words, ...messages.split(/\s+/).map(hex)])
    assert.equal(run.stderr, '')
    return run.stdout.trim()
  }
  const disclosed = 'forward-propagation=1 weight-sync=1'
  assert.equal(await peer('verify', proof, 'one session', disclosed), 'true')
  assert.equal(await peer('verify', proof, 'another session', disclosed), 'false')
  const all = `forward-propagation=1 backpropagation=0 hebbian-learning=0 weight-sync=1
    correlation-analysis=0 multi-layer=0 real-time=0 compression=1`
  const theirs = Buffer.from(await peer('prove', credential.signature, 'one session', all), 'hex')
  assert.equal(await scheme.isProof(theirs, terms, showing), true)
  assert.equal(await scheme.isProof(theirs, { ...terms, day: 20_001 }, showing), false)
})
