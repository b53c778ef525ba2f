// Blinded routes of Lightning (BOLT 4): a recipient hides behind nodes of its choice. Senders learn the first
// one, and for the others only names that change each time.

import { concatBytes } from '@myelin/base'
import { chacha20Poly1305, sha256 } from '@myelin/crypto'
import { findRecord } from './big-size.ts'
import { product, publicKeyOf, scaled, sharedSecret } from './lightning-curve.ts'
import { keyOf } from './lightning-onion.ts'

const nonce = new Uint8Array(12)
const noData = new Uint8Array(0)
/** The record by which two routes are joined (`next_path_key_override`). */
const nextPathKey = 8

export interface BlindedHop {
  /** The name of the node on this route, which is a public key. */
  readonly publicKey: Uint8Array
  readonly sealed: Uint8Array
}

export interface BlindedRoute {
  /** For the first node. */
  readonly pathKey: Uint8Array
  readonly hops: readonly BlindedHop[]
}

/** `secret` is a private key that is used once. Returns undefined if a key is not acceptable. */
export function createBlindedRoute(
  path: readonly { readonly publicKey: Uint8Array; readonly data: Uint8Array }[],
  secret: Uint8Array,
): BlindedRoute | undefined {
  const hops: BlindedHop[] = []
  let own = secret
  for (const { publicKey, data } of path) {
    const shared = sharedSecret(own, publicKey)
    const hidden = shared && scaled(publicKey, keyOf('blinded_node_id', shared))
    if (shared === undefined || hidden === undefined) return undefined
    const sealed = chacha20Poly1305.seal(keyOf('rho', shared), nonce, data, noData)
    hops.push({ publicKey: hidden, sealed })
    own = product(own, sha256(publicKeyOf(own), shared))
  }
  return { pathKey: publicKeyOf(secret), hops }
}

export interface OpenedHop {
  /** The private key to the name of this node, with which it opens the onion. */
  readonly secret: Uint8Array
  readonly data: Uint8Array
  /** For the next node. */
  readonly pathKey: Uint8Array
}

/** `secret` is the private key of the node. Returns undefined if the data is not for it. */
export function openBlindedHop(
  sealed: Uint8Array,
  secret: Uint8Array,
  pathKey: Uint8Array,
): OpenedHop | undefined {
  const shared = sharedSecret(secret, pathKey)
  const data = shared && chacha20Poly1305.open(keyOf('rho', shared), nonce, sealed, noData)
  if (shared === undefined || data === undefined) return undefined
  const next =
    findRecord(data, nextPathKey) ?? scaled(pathKey, sha256(concatBytes(pathKey, shared)))
  const own = blindedSecret(secret, pathKey)
  return next && own && { secret: own, data, pathKey: next }
}

/** The private key to the name of a node on a route, which it needs before it can read what is for it. */
export function blindedSecret(secret: Uint8Array, pathKey: Uint8Array): Uint8Array | undefined {
  const shared = sharedSecret(secret, pathKey)
  return shared && product(secret, keyOf('blinded_node_id', shared))
}
