// Onions of Lightning (BOLT 4): Sphinx headers with payloads of different lengths for each node, and nothing
// behind them.
//
// onion    = version(1) · public key(33) · payloads(1300) · mac(32)
// payloads = for each node: length(BigSize) · payload · mac for the next node(32)

import { ByteWriter, concatBytes, err, ok, type Result, utf8Encode } from '@myelin/base'
import { equalConstantTime, hmac, refuseInFipsMode, sha256 } from '@myelin/crypto'
import { xored } from '@myelin/mix/sphinx'
import { chacha20 } from '@noble/ciphers/chacha.js'
import { readBigSize } from './big-size.ts'
import { product, publicKeyOf, scaled, sharedSecret } from './lightning-curve.ts'

const payloadsBytes = 1300
const curveBytes = 33
const macBytes = 32
const onionBytes = 1 + curveBytes + payloadsBytes + macBytes

export interface LightningHop {
  readonly publicKey: Uint8Array
  /** With its length in front. */
  readonly payload: Uint8Array
}

export type LightningFault =
  | 'onion_length'
  | 'onion_version'
  | 'onion_key'
  | 'onion_mac'
  | 'onion_payload'

export interface OpenedOnion {
  /** With its length in front. */
  readonly payload: Uint8Array
  /** For the next node. The last node finds none. */
  readonly onion?: Uint8Array
}

/**
 * `secret` is a private key that is used once. `about` is what all nodes have to know, such as a payment hash.
 * Returns undefined if a key is not acceptable, or the payloads are too long.
 */
export function createLightningOnion(
  path: readonly LightningHop[],
  secret: Uint8Array,
  about: Uint8Array,
): Uint8Array | undefined {
  const sizes = path.map(({ payload }) => payload.length + macBytes)
  const secrets = shareSecrets(path, secret)
  const total = sizes.reduce((sum, size) => sum + size, 0)
  if (secrets === undefined || path.length === 0 || total > payloadsBytes) return undefined
  const filler = fillerOf(secrets.slice(0, -1), sizes)
  let payloads = stream(keyOf('pad', secret), payloadsBytes)
  let mac: Uint8Array = new Uint8Array(macBytes)
  for (const [i, shared] of [...secrets.entries()].reverse()) {
    const slot = concatBytes((path[i] as LightningHop).payload, mac)
    const kept = payloads.subarray(0, payloadsBytes - slot.length)
    payloads = xored(concatBytes(slot, kept), stream(keyOf('rho', shared), payloadsBytes))
    if (i === secrets.length - 1) payloads.set(filler, payloadsBytes - filler.length)
    mac = hmac('sha256', keyOf('mu', shared), payloads, about)
  }
  return concatBytes(Uint8Array.of(0), publicKeyOf(secret), payloads, mac)
}

/** `secret` is the private key of the node. */
export function openLightningOnion(
  onion: Uint8Array,
  secret: Uint8Array,
  about: Uint8Array,
): Result<OpenedOnion, LightningFault> {
  if (onion.length !== onionBytes) return err('onion_length')
  if (onion[0] !== 0) return err('onion_version')
  const publicKey = onion.subarray(1, 1 + curveBytes)
  const payloads = onion.subarray(1 + curveBytes, -macBytes)
  const shared = sharedSecret(secret, publicKey)
  if (shared === undefined) return err('onion_key')
  const mac = hmac('sha256', keyOf('mu', shared), payloads, about)
  if (!equalConstantTime(mac, onion.subarray(-macBytes))) return err('onion_mac')
  const longer = concatBytes(payloads, new Uint8Array(payloadsBytes))
  const opened = xored(longer, stream(keyOf('rho', shared), longer.length))
  const size = readBigSize(opened)
  const end = size === undefined ? payloadsBytes : size.bytes + size.value
  if (end + macBytes > payloadsBytes) return err('onion_payload')
  const payload = opened.subarray(0, end)
  const nextMac = opened.subarray(end, end + macBytes)
  if (nextMac.every((byte) => byte === 0)) return ok({ payload })
  const nextKey = scaled(publicKey, blindingOf(publicKey, shared))
  if (nextKey === undefined) return err('onion_key')
  const rest = opened.subarray(end + macBytes, end + macBytes + payloadsBytes)
  return ok({ payload, onion: concatBytes(Uint8Array.of(0), nextKey, rest, nextMac) })
}

/** The secret that the sender shares with each node. */
export function shareSecrets(
  path: readonly Pick<LightningHop, 'publicKey'>[],
  secret: Uint8Array,
): Uint8Array[] | undefined {
  const secrets: Uint8Array[] = []
  let own = secret
  for (const { publicKey } of path) {
    const shared = sharedSecret(own, publicKey)
    if (shared === undefined) return undefined
    secrets.push(shared)
    own = product(own, blindingOf(publicKeyOf(own), shared))
  }
  return secrets
}

function blindingOf(publicKey: Uint8Array, shared: Uint8Array): Uint8Array {
  return sha256(publicKey, shared)
}

/** What the nodes before the last one append when they open the onion. */
function fillerOf(secrets: readonly Uint8Array[], sizes: readonly number[]): Uint8Array {
  let filler: Uint8Array = new Uint8Array(0)
  for (const [i, shared] of secrets.entries()) {
    const start = payloadsBytes - filler.length
    const longer = concatBytes(filler, new Uint8Array(sizes[i] as number))
    filler = xored(longer, stream(keyOf('rho', shared), start + longer.length).subarray(start))
  }
  return filler
}

/** Each key has a purpose, whose name is that of the specification. */
export function keyOf(purpose: string, secret: Uint8Array): Uint8Array {
  return hmac('sha256', utf8Encode(purpose), secret)
}

export function stream(key: Uint8Array, length: number): Uint8Array {
  refuseInFipsMode('ChaCha20')
  return chacha20(key, new Uint8Array(12), new Uint8Array(length))
}

/** A payload as it stands in an onion. */
export function withLength(payload: Uint8Array): Uint8Array {
  const writer = new ByteWriter()
  if (payload.length < 0xfd) writer.u8(payload.length)
  else writer.u8(0xfd).u16(payload.length)
  return writer.put(payload).finish()
}
