// The second server of a training. It checks each upload together with the coordinator, and gives its share
// of the sum of a round once, if enough uploads are in it. So the coordinator cannot read a single one.

import { err, hexEncode, ok, type Random, type Result } from '@myelin/base'
import { openHpke, wipe, XWingKeyPair, xWingSeedBytes } from '@myelin/crypto'
import { uploadsMax, uploadsMin, uploadValuesHeldMax, uploadValuesMax } from '../limits.ts'
import type { Prio3SumVec, ReportFault } from '../prio3/prio3-sum-vec.ts'
import type { StatementSigner } from '../statement-signer.ts'
import {
  type SecondServerKey,
  sealContext,
  secondKeyStatement,
  sumsOf,
  type UploadCheck,
  type UploadTerms,
} from './messages.ts'

/** Why the second server does not do what the coordinator asks. */
export type SecondServerFault =
  | ReportFault
  | 'round_unknown'
  | 'share_not_readable'
  | 'terms_out_of_bounds'
  | 'upload_repeated'
  | 'uploads_too_few'
  | 'uploads_too_many'

interface OpenRound {
  readonly terms: UploadTerms
  readonly sums: Prio3SumVec
  readonly verifyKey: Uint8Array
  /** The shares of the uploads that were in order, by their nonces. */
  readonly shares: Map<string, readonly bigint[]>
  readonly seen: Set<string>
}

/** Holds one half of the uploads of a round. It has one round at a time. */
export class SecondServer implements Disposable {
  readonly #keys: XWingKeyPair
  readonly #random: Random
  #open: OpenRound | undefined

  constructor(random: Random) {
    this.#random = random
    this.#keys = XWingKeyPair.fromSeed(random.fill(new Uint8Array(xWingSeedBytes)))
  }

  /** Returns its key, signed by the agent that it runs in. */
  async key(signer: StatementSigner): Promise<SecondServerKey> {
    const { publicKey: key } = this.#keys
    const { purpose, statement } = secondKeyStatement(key)
    return { publicKey: signer.publicKey, key, signature: await signer.sign(purpose, statement) }
  }

  /** Begins a round in place of the last one, and returns the secret that both servers check with. */
  begin(terms: UploadTerms): Result<Uint8Array, SecondServerFault> {
    const { values, range } = terms
    const isPossible = values > 0 && values <= uploadValuesMax && range > 0
    if (!isPossible) return err('terms_out_of_bounds')
    const verifyKey = this.#random.fill(new Uint8Array(32))
    const shares = new Map<string, readonly bigint[]>()
    this.#open = { terms, sums: sumsOf(terms), verifyKey, shares, seen: new Set() }
    return ok(verifyKey)
  }

  /** Checks an upload. The answer tells the first server whether it is in order. */
  check(upload: UploadCheck): Result<Uint8Array, SecondServerFault> {
    const open = this.#round(upload.id)
    if (open === undefined) return err('round_unknown')
    const { terms, sums, verifyKey, shares, seen } = open
    const { nonce, publicShare, sealedShare, verifier } = upload
    const name = hexEncode(nonce)
    if (seen.has(name)) return err('upload_repeated')
    const isFull = seen.size >= uploadsMax || (shares.size + 1) * terms.values > uploadValuesHeldMax
    if (isFull) return err('uploads_too_many')
    seen.add(name)
    const inputShare = openHpke(this.#keys, sealedShare, sealContext(terms, upload))
    if (inputShare === undefined) return err('share_not_readable')
    const own = sums.check(1, verifyKey, { nonce, publicShare, inputShare })
    wipe(inputShare)
    if (!own.ok) return own
    const combined = sums.combine([verifier, own.value.verifier])
    if (!combined.ok) return combined
    const share = sums.accept(own.value.state, combined.value)
    if (!share.ok) return share
    shares.set(name, share.value)
    return combined
  }

  /** Returns its share of the sum, and forgets the round. */
  total(id: Uint8Array, nonces: readonly Uint8Array[]): Result<Uint8Array, SecondServerFault> {
    const open = this.#round(id)
    if (open === undefined) return err('round_unknown')
    const names = new Set(nonces.map(hexEncode))
    const shares = [...names].flatMap((name) => {
      const share = open.shares.get(name)
      return share === undefined ? [] : [share]
    })
    if (shares.length < uploadsMin || shares.length < nonces.length) return err('uploads_too_few')
    this.#open = undefined
    return ok(open.sums.sum(shares))
  }

  [Symbol.dispose](): void {
    this.#open = undefined
    this.#keys[Symbol.dispose]()
  }

  #round(id: Uint8Array): OpenRound | undefined {
    return this.#open !== undefined && hexEncode(this.#open.terms.id) === hexEncode(id)
      ? this.#open
      : undefined
  }
}
