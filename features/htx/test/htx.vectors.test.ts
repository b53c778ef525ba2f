// The vectors that spec/session-protocol.md publishes for HTX. They were computed with the package cryptography for Python.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, emptyBytes, hexDecode, hexEncode, utf8Encode } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { FrameBuffer, frameLayouts, type HtxProfileName, TicketGate } from '@myelin/htx'
import { verifies } from '@myelin/testkit'
import { InnerKey, innerSecrets } from '../src/protocol/inner-keys.ts'
import { htxProfiles } from '../src/protocol/profiles.ts'
import { connect, exporter } from './htx-pair.ts'

const hex = (text: string) => hexDecode(text) as Uint8Array
const clientKey = '1063df7a11c8de65674a9f64237637d3f2fee33fb0ad55cea3a2ed37c797cb3d'

test('the published ticket opens the gate in its hour', () => {
  verifies('R210')
  const pair = X25519KeyPair.fromSecret(new Uint8Array(32).fill(0x22))
  const gate = new TicketGate(() => [
    { id: hex('0001020304050607'), pair, publicKey: pair.publicKey },
  ])
  const client = '7b4e909bbe7ffe44c465a220037d608ee35897d31ef972f07f74892cb0f73f13'
  const ticket = 'f268f0e57e6ba6d0a0ad4026b6f202b24d6ff4b9081658e7f8485d873081ab07'
  const payload = hex(`01${client}0001020304050607${'00'.repeat(32)}${ticket}${'00'.repeat(24)}`)
  assert.deepEqual(
    [482_002, 482_000].map((hour) => gate.accepts(payload, hour * 3_600_000)),
    [false, true],
  )
})

test('inner keys, their salts and their successors have the published values', () => {
  verifies('R206')
  const { client, server } = innerSecrets(exporter)
  const { spec, blank902 } = htxProfiles
  const transcript = new Uint8Array(32).fill(0x77)
  const next = [spec, blank902].map((profile) => profile.nextKey(client, transcript))
  assert.deepEqual(
    [client, server, spec.nonceSalt(client), spec.nonceSalt(server), ...next].map(hexEncode),
    [
      clientKey,
      '0d0a8e462963b54e659c1113e9bf3d81a036a7d9f40e2e540a9ac8ecf426a992',
      'b5f215f89f4367b6a07fd627',
      '64d0a17f48b10c1dcce407fd',
      'a98e4bf9f8a7eaf1b7fc322a83cec045b73aa21de5ee1cb4066b25e4d8a11e52',
      '12cdf3cd7e124cc218ea56cf7fb1cf20ceef44789f3790dd637f77cd71f768aa',
    ],
  )
})

/** The second frame of a client: "hello" on stream 301. */
const frames: readonly (readonly [HtxProfileName, string])[] = [
  ['spec', '00000500412d31985702abef91226494a308d0e6421239db596ad2'],
  ['nirbarin', '00000500ad0231985702ab2693a21e34e53b14a13b7fdf7cade086'],
  ['blank902', '00001500ad02118b2d8db84247e3a82d1c79686eba760c41c0cbb6'],
  ['aivillage', '000018ad020031985702ab2ab604e3092b03a1fa2f08e04b7110cb'],
]

test('each profile writes and reads its published frame', () => {
  verifies('R206', 'R212')
  for (const [name, frame] of frames) {
    const profile = htxProfiles[name]
    const head = profile.layout.encode({ type: 0, stream: 301, contentBytes: 5 }) as Uint8Array
    const [key, sealed] = [new InnerKey(hex(clientKey), profile, 0), new Uint8Array(21)]
    for (const _ of [0, 1])
      key.sealInto(utf8Encode('hello'), profile.provesHead ? head.subarray(3) : emptyBytes, sealed)
    assert.equal(hexEncode(concatBytes(head, sealed)), frame, name)
    const buffer = new FrameBuffer({ layout: profile.layout })
    buffer.push(hex(frame))
    const value = { type: 0, stream: 301, sealed, associated: head.subarray(3) }
    assert.deepEqual(buffer.next(), { ok: true, value }, name)
  }
})

test('two sessions talk in each profile, across a change of keys', () => {
  verifies('R207')
  for (const profile of Object.keys(htxProfiles) as HtxProfileName[]) {
    const { client, server, run, wait } = connect({ both: { profile, isHybrid: false } })
    const stream = client.session.openStream()
    for (const _ of [1, 2]) {
      client.session.send(stream, new Uint8Array(40_000))
      run()
      wait(3_600_000)
    }
    client.session.close('done')
    run()
    assert.deepEqual([server.received.get(stream), server.ended?.reason], [80_000, 'done'], profile)
  }
})

test('a length that is too short for what it counts is a fault', () => {
  for (const layout of [frameLayouts.blank902, frameLayouts.aivillage])
    assert.deepEqual(layout.decode(hex('00000f0100')), { ok: false, fault: 'frame_too_short' })
})
