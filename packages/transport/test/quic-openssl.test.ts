// The parts of QUIC by OpenSSL that need no socket.

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { quic, TransportError } from '@myelin/transport'
import * as fc from 'fast-check'
import { AddressCookies } from '../src/quic/openssl/address-cookies.ts'
import { hasQuicFixes } from '../src/quic/openssl/openssl-choice.ts'
import {
  destinationKeyAt,
  isFirstInitial,
  isQuicPacket,
  routeKeyAt,
  sourceOf,
  versionAnswerTo,
} from '../src/quic/openssl/packet-header.ts'
import {
  cookieOfMark,
  decodePortMessage,
  encodeCookie,
  encodeMark,
  encodeProbe,
  isProbeOf,
} from '../src/quic/openssl/port-messages.ts'
import { makeQuicCertificate, provenKeyOf } from '../src/quic/openssl/quic-certificate.ts'
import { decodeSocketName, encodeSocketName } from '../src/udp/socket-name.ts'

/** The client's first packet of RFC 9001, appendix A.2, up to its length field. */
const initial = Buffer.concat([
  Buffer.from('c000000001088394c8f03e5157080000449e7b9aec34', 'hex'),
  Buffer.alloc(1_178),
])

test('only versions of OpenSSL with all fixes for QUIC are used, by number and not by text', () => {
  const fixed = ['3.5.10', '3.5.11', '4.0.4', '4.0.10', '4.1.1', '4.2.0', '5.0.0', '3.5.10+quic']
  for (const version of fixed) assert.equal(hasQuicFixes(version), true, version)
  const old = ['3.5.9', '3.5.8', '3.0.19', '3.4.20', '3.6.5', '4.0.3', '4.1.0', '1.1.1w', '', 'x']
  for (const version of [...old, '3.5.10-beta1', '4.2.0-dev'])
    assert.equal(hasQuicFixes(version), false, version)
})

test('a library that is named and cannot be used is an error, not a reason for another one', async () => {
  const transport = quic({ opensslFile: '/nowhere/libssl.so.3' })
  await assert.rejects(transport.dial('/ip4/127.0.0.1/udp/9/quic-v1'), (error) => {
    assert.ok(error instanceof TransportError)
    assert.equal(error.code, 'TRANSPORT_UNAVAILABLE')
    assert.match(error.message, /\/nowhere\/libssl\.so\.3.*quic\.opensslFile/)
    return true
  })
})

test('the first packet of a client is recognised by its header', () => {
  assert.equal(initial.length, 1_200)
  assert.equal(isFirstInitial(initial), true)
  assert.equal(isFirstInitial(initial.subarray(0, 1_199)), false, 'too short')
  const changed = (at: number, value: number) => {
    const copy = Buffer.from(initial)
    copy[at] = value
    return copy
  }
  assert.equal(isFirstInitial(changed(0, 0xe0)), false, 'a packet of the handshake')
  assert.equal(isFirstInitial(changed(4, 2)), false, 'another version')
  assert.equal(isFirstInitial(changed(5, 7)), false, 'an id that is too short')
  assert.equal(destinationKeyAt(initial, 0), routeKeyAt(Buffer.from('8394c8f03e515708', 'hex'), 0))
  assert.equal(sourceOf(initial), undefined, 'its source id is empty')
})

test('a client with another version is told the one that is spoken', () => {
  const other = Buffer.from(initial)
  other.writeUInt32BE(0x6b3343cf, 1) // Version 2 (RFC 9369 §3.1).
  // Version 0, the source id (empty), the destination id, version 1 (RFC 9000 §17.2.1).
  const expected = Buffer.from('c000000000' + '00' + '088394c8f03e515708' + '00000001', 'hex')
  assert.deepEqual(versionAnswerTo(other), expected)
  assert.equal(versionAnswerTo(initial), undefined)
  assert.equal(versionAnswerTo(expected), undefined, 'an answer has no answer')
  assert.equal(versionAnswerTo(other.subarray(0, 1_199)), undefined, 'nor does a short packet')
  other[5] = 255
  other[6 + 255] = 255
  assert.equal(versionAnswerTo(other)?.length, 5 + 256 + 256 + 4)
})

test('what two ports say to each other looks like no QUIC packet, and survives the wire', () => {
  const id = Buffer.of(1, 2, 3, 4, 5, 6, 7, 8)
  const cookie = Buffer.alloc(16, 9)
  const nonce = new Uint8Array(16).fill(3)
  const key = new Uint8Array(32).fill(7)
  const given = encodeCookie(id, cookie)
  assert.deepEqual(decodePortMessage(given), { kind: 'cookie', id, cookie })
  assert.deepEqual(cookieOfMark(Buffer.concat([initial, encodeMark(cookie)])), cookie)
  assert.equal(cookieOfMark(initial), undefined)
  const question = encodeProbe({ kind: 'question', nonce }, { id, key, isServer: true })
  const read = decodePortMessage(question)
  assert.ok(read?.kind === 'question')
  assert.equal(isProbeOf(read, key, true), true)
  assert.equal(isProbeOf(read, key, false), false, 'it cannot be sent back')
  assert.equal(isProbeOf({ ...read, kind: 'answer' }, key, true), false, 'nor be an answer')
  assert.equal(isProbeOf(read, new Uint8Array(32), true), false)
  for (const message of [given, question, encodeMark()])
    assert.equal(isQuicPacket(message[0] as number), false)
  for (const other of [
    [],
    [15],
    [15, 9, ...id, ...cookie],
    given.subarray(1),
    question.subarray(1),
  ])
    assert.equal(decodePortMessage(Uint8Array.from(other)), undefined)
})

test('a cookie is valid for one address, one purpose and a limited time', () => {
  let nowMs = 1_000_000
  const cookies = new AddressCookies(() => nowMs)
  const [here, there] = [encodeSocketName('192.0.2.1', 1), encodeSocketName('192.0.2.1', 2)]
  const [one, two] = [Uint8Array.of(1), Uint8Array.of(2)]
  const cookie = cookies.of(here, one)
  assert.equal(cookies.isValid(cookie, here, one), true)
  assert.equal(cookies.isValid(cookie, there, one), false)
  assert.equal(cookies.isValid(cookie, here, two), false)
  assert.equal(new AddressCookies(() => nowMs).isValid(cookie, here, one), false)
  nowMs += 60_000
  assert.equal(cookies.isValid(cookie, here, one), true)
  nowMs += 60_000
  assert.equal(cookies.isValid(cookie, here, one), false)
})

test('socket names have the form of the system, for both families', () => {
  // sockaddr_in: family 2, port 4001 and the address in network order.
  const bytes = new Uint8Array(encodeSocketName('192.0.2.1', 4001).buffer).subarray(0, 8)
  assert.deepEqual(bytes, Uint8Array.of(2, 0, 0x0f, 0xa1, 192, 0, 2, 1))
  for (const [host, port] of [
    ['127.0.0.1', 65_535],
    ['2001:db8::1', 1],
    ['::', 0],
  ] as const)
    assert.deepEqual(decodeSocketName(encodeSocketName(host, port)), { host, port })
})

test('the certificate is self-signed and proves the Ed25519 key in it', async () => {
  const { certificate, publicKey } = await makeQuicCertificate()
  const read = new X509Certificate(certificate)
  assert.equal(read.verify(read.publicKey), true)
  assert.deepEqual(provenKeyOf(certificate), new Uint8Array(publicKey))
  const at = Buffer.from(certificate).indexOf(publicKey)
  const forged = Uint8Array.from(certificate)
  forged[at] = (forged[at] as number) ^ 1
  assert.equal(provenKeyOf(forged), undefined)
  await fc.assert(
    fc.property(fc.nat(certificate.length - 1), fc.nat(255), fc.nat(400), (at, value, length) => {
      const damaged = Uint8Array.from(certificate)
      damaged[at] = value
      provenKeyOf(damaged)
      assert.equal(
        provenKeyOf(damaged.subarray(0, Math.min(length, damaged.length - 1))),
        undefined,
      )
    }),
    { seed: 20_260_101, numRuns: 500 },
  )
})
