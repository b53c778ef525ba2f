// The control message with which a gateway passes SCION traffic through an HTX tunnel (Betanet 1.1 §4.2): a map
// of CBOR, signed over prevAS · nextAS · TS · FLOW · NONCE · "bn-t1". The text gives no widths for the numbers;
// here each is a u64.

import {
  ByteWriter,
  err,
  hexEncode,
  ok,
  type Rate,
  RecentMap,
  type Result,
  TokenBucket,
  utf8Encode,
} from '@myelin/base'
import { type Ed25519KeyPair, verifyEd25519 } from '@myelin/crypto'
import { type CborValue, decodeCbor, encodeCbor } from '@myelin/wire/cbor'
import { betanetPeersMax, transitionsSeenMax } from './limits.ts'

export interface Transition {
  readonly previousAs: bigint
  readonly nextAs: bigint
  /** Since 1970. */
  readonly seconds: number
  /** 8 bytes each. */
  readonly flow: Uint8Array
  readonly nonce: Uint8Array
}

export type TransitionFault =
  | 'transition_rate'
  | 'transition_malformed'
  | 'transition_time'
  | 'transition_signature'
  | 'transition_repeated'

const skewSeconds = 300

export function encodeTransition(transition: Transition, key: Ed25519KeyPair): Uint8Array {
  const { previousAs, nextAs, seconds, flow, nonce } = transition
  const fields = { prevAS: previousAs, nextAS: nextAs, TS: seconds, FLOW: flow, NONCE: nonce }
  return encodeCbor(
    new Map<CborValue, CborValue>(
      Object.entries({ ...fields, SIG: key.sign(signedOf(transition)) }),
    ),
  )
}

/** Checks the control messages that reach one gateway. */
export class TransitionGate {
  readonly #rate: Rate
  readonly #buckets = new RecentMap<string, TokenBucket>(betanetPeersMax)
  /** The time is part of each, so one that is older than the skew is refused anyway. */
  readonly #seen = new Map<string, number>()

  /** `rate` applies to each peer. */
  constructor(rate: Rate) {
    this.#rate = rate
  }

  /** `peer` is the Ed25519 key of the sender. */
  take(bytes: Uint8Array, peer: Uint8Array, nowMs: number): Result<Transition, TransitionFault> {
    const bucket = this.#buckets.take(hexEncode(peer), () => new TokenBucket(this.#rate, nowMs))
    if (!bucket.take(1, nowMs)) return err('transition_rate')
    const decoded = decode(bytes)
    if (decoded === undefined) return err('transition_malformed')
    const { signature, ...transition } = decoded
    const nowSeconds = nowMs / 1000
    if (Math.abs(transition.seconds - nowSeconds) > skewSeconds) return err('transition_time')
    if (!verifyEd25519(peer, signedOf(transition), signature)) return err('transition_signature')
    const mark = `${hexEncode(transition.flow)} ${transition.seconds}`
    if (this.#seen.has(mark)) return err('transition_repeated')
    for (const [old, seconds] of this.#seen) {
      if (nowSeconds - seconds <= skewSeconds) break
      this.#seen.delete(old)
    }
    if (this.#seen.size >= transitionsSeenMax) return err('transition_rate')
    this.#seen.set(mark, transition.seconds)
    return ok(transition)
  }
}

function decode(bytes: Uint8Array): (Transition & { readonly signature: Uint8Array }) | undefined {
  const map = decodeCbor(bytes)
  if (!map.ok || !(map.value instanceof Map) || map.value.size !== 6) return undefined
  const fields: ReadonlyMap<CborValue, CborValue> = map.value
  const [previousAs, nextAs, seconds] = ['prevAS', 'nextAS', 'TS'].map((name) => {
    const value = fields.get(name)
    const isWhole = typeof value === 'bigint' || Number.isSafeInteger(value)
    return isWhole && (value as number) >= 0 ? BigInt(value as number) : undefined
  })
  const [flow, nonce, signature] = Object.entries({ FLOW: 8, NONCE: 8, SIG: 64 }).map(
    ([name, length]) => {
      const value = fields.get(name)
      return value instanceof Uint8Array && value.length === length ? value : undefined
    },
  )
  if (previousAs === undefined || nextAs === undefined || seconds === undefined) return undefined
  return (
    flow &&
    nonce &&
    signature && { previousAs, nextAs, seconds: Number(seconds), flow, nonce, signature }
  )
}

function signedOf({ previousAs, nextAs, seconds, flow, nonce }: Transition): Uint8Array {
  return new ByteWriter(48)
    .u64(previousAs)
    .u64(nextAs)
    .u64(BigInt(seconds))
    .put(flow)
    .put(nonce)
    .put(utf8Encode('bn-t1'))
    .finish()
}
