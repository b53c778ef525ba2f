// The vector of ntor v3: Tor's proposal 332, section X.2.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode, hexEncode } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { answerNtor, callNtor } from '../src/sphinx/ntor.ts'

const hex = (text: string) => hexDecode(text) as Uint8Array
const pairOf = (secret: string) => X25519KeyPair.fromSecret(hex(secret))
const b = pairOf('4051daa5921cfa2a1c27b08451324919538e79e788a81b38cbed097a5dff454a')
const x = pairOf('b825a3719147bcbe5fb1d0b0fcb9c09e51948048e2e3283d2ab7b45b5ef38b49')
const y = pairOf('4865a5b7689dafd978f529291c7171bc159be076b92186405d13220b80e2a053')
const id = '9fad2af287ef942632833d21f946c6260c33fae6172b60006e86e4a6911753a2'
const [fromClient, fromRelay] = [hex('68656c6c6f20776f726c64'), hex('486f6c61204d756e646f')]
const request = hex(
  `${id}f8307a2bc1870b00b828bb74dbb8fd88e632a6375ab3bcd1ae706aaa8b6cdd1d` +
    '252fe9ae91264c91d4ecb8501f79d0387e34ad8ca0f7c995184f7d11d5da4f463bebd9151fd3b47c180abc' +
    '9e044d53565f04d82bbb3bebed3d06cea65db8be9c72b68cd461942088502f67',
)
const answer = hex(
  '4bf4814326fdab45ad5184f5518bd7fae25dc59374062698201a50a22954246d' +
    '2fc5f8773ca824542bc6cf6f57c7c29bbf4e5476461ab130c5b18ab0a91276651202c3e1e87c0d32054c',
)
const keys = hex(
  '9c19b631fd94ed86a817e01f6c80b0743a43f5faebd39cfaa8b00fa8bcc65c3b' +
    'feaa403d91acbd68a821bf6ee8504602b094a254392a07737d5662768c7a9fb1',
)
const terms = { id: hex(id), verification: hex('78797a7a79'), keyBytes: keys.length }
const relay = { relayKey: b, ephemeral: y, reply: () => fromRelay }
const call = callNtor(fromClient, { relayKey: b.publicKey, ephemeral: x }, terms)

test('both messages and the keys of ntor v3 are those of its specification', () => {
  assert.equal(hexEncode(call?.request as Uint8Array), hexEncode(request))
  assert.deepEqual(answerNtor(request, relay, terms), { message: fromClient, keys, answer })
  assert.deepEqual(call?.finish(answer), { message: fromRelay, keys })
})

test('messages of ntor v3 that are changed or cut are refused', () => {
  const damaged = (bytes: Uint8Array) =>
    [...bytes].flatMap((byte, at) => [bytes.with(at, byte ^ 0x80), bytes.subarray(0, at)])
  assert.ok(damaged(request).every((one) => answerNtor(one, relay, terms) === undefined))
  assert.ok(damaged(answer).every((one) => call?.finish(one) === undefined))
})
