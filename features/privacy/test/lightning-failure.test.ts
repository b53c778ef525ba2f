import assert from 'node:assert/strict'
import { test } from 'node:test'
import { publicKeyOf } from '../src/sphinx/lightning-curve.ts'
import {
  createLightningFailure,
  openLightningFailure,
  passLightningFailure,
} from '../src/sphinx/lightning-failure.ts'
import {
  createLightningOnion,
  openLightningOnion,
  withLength,
} from '../src/sphinx/lightning-onion.ts'

const keyOf = (byte: number) => new Uint8Array(32).fill(byte)

test('the sender reads a failure and who has made it, and refuses one that was changed', () => {
  const [own, first, second, about] = [keyOf(1), keyOf(2), keyOf(3), keyOf(4)]
  const payload = withLength(Uint8Array.of(1, 2))
  const path = [first, second].map((secret) => ({ publicKey: publicKeyOf(secret), payload }))
  const onion = createLightningOnion(path, own, about)
  const opened = onion && openLightningOnion(onion, first, about)
  assert.ok(onion && opened?.ok && opened.value.onion)
  const message = Uint8Array.of(0x20, 2)
  const made = createLightningFailure(message, opened.value.onion, second)
  const packet = made && passLightningFailure(made, onion, first)
  assert.ok(packet)
  assert.equal(packet.length, 292)
  assert.deepEqual(openLightningFailure(packet, path, own), { hop: 1, message })
  for (const wrong of [packet.with(40, (packet[40] ?? 0) ^ 1), packet.subarray(0, 9), made])
    assert.equal(openLightningFailure(wrong, path, own), undefined)
  assert.equal(createLightningFailure(new Uint8Array(2 ** 16), onion, first), undefined)
})
