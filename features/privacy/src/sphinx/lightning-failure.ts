// The way back of a failure in Lightning (BOLT 4, "Returning Errors"): the failing node makes a packet, each
// node adds a layer, and only the sender of the onion can read it and tell who made it. The attribution
// data that newer nodes send beside the packet is not supported.
//
// packet = mac(32) · length(u16) · message · length(u16) · padding

import { ByteReader, ByteWriter, concatBytes } from '@myelin/base'
import { equalConstantTime, hmac } from '@myelin/crypto'
import { xored } from '@myelin/mix/sphinx'
import { sharedSecret } from './lightning-curve.ts'
import { keyOf, shareSecrets, stream } from './lightning-onion.ts'

const macBytes = 32
const paddedBytesMin = 256
const packetBytesMax = 32_768
/** The sender tries this many layers, so that its time does not tell a node its place. */
const layersTried = 27

/** A failure as the sender of the onion reads it. */
export interface LightningFailure {
  /** The place of the failing node in the path, from 0. */
  readonly hop: number
  readonly message: Uint8Array
}

/**
 * Returns the packet with which a node answers an onion. `secret` is its private key. Returns undefined if a
 * key is not acceptable, or the message is too long.
 */
export function createLightningFailure(
  message: Uint8Array,
  onion: Uint8Array,
  secret: Uint8Array,
): Uint8Array | undefined {
  const shared = secretOf(onion, secret)
  if (shared === undefined || macBytes + 4 + message.length > packetBytesMax) return undefined
  const padding = new Uint8Array(Math.max(0, paddedBytesMin - message.length))
  const payload = new ByteWriter().bytes16(message).bytes16(padding).finish()
  return layered(concatBytes(hmac('sha256', keyOf('um', shared), payload), payload), shared)
}

/** Adds the layer of a node that has received `onion` and passed it on. `secret` is its private key. */
export function passLightningFailure(
  packet: Uint8Array,
  onion: Uint8Array,
  secret: Uint8Array,
): Uint8Array | undefined {
  const shared = secretOf(onion, secret)
  return shared && layered(packet.subarray(0, packetBytesMax), shared)
}

/** `path` and `secret` are those of the onion. Returns undefined if no node of the path has made the packet. */
export function openLightningFailure(
  packet: Uint8Array,
  path: readonly { readonly publicKey: Uint8Array }[],
  secret: Uint8Array,
): LightningFailure | undefined {
  const secrets = shareSecrets(path, secret) ?? []
  let found: LightningFailure | undefined
  let rest = packet
  for (let hop = 0; hop < Math.max(layersTried, secrets.length); hop += 1) {
    const shared = secrets[hop] ?? new Uint8Array(macBytes)
    rest = layered(rest, shared)
    const payload = rest.subarray(macBytes)
    const mac = hmac('sha256', keyOf('um', shared), payload)
    if (!equalConstantTime(mac, rest.subarray(0, macBytes)) || hop >= secrets.length) continue
    const reader = new ByteReader(payload)
    const message = reader.bytes16()
    if (reader.isValid) found ??= { hop, message }
  }
  return found
}

function secretOf(onion: Uint8Array, secret: Uint8Array): Uint8Array | undefined {
  return sharedSecret(secret, onion.subarray(1, 34))
}

function layered(packet: Uint8Array, shared: Uint8Array): Uint8Array {
  return xored(packet, stream(keyOf('ammag', shared), packet.length))
}
