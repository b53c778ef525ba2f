// A member's part in the generation of one key. The founder passes the deals on, and might show
// each member other ones. So a member gives its secrets only to those that name the same digest of
// all deals, and finishes only with a secret from each of the others, over their own sessions.

import type { Charter } from '@myelin/authority/members'
import { base64urlEncode, hexEncode, type Random } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type FrostBlame, type FrostDeal, FrostDealer } from '@myelin/crypto/frost'
import { type Ask, type Deal, encodeJson } from './calls.ts'
import { bytesOf } from './forms.ts'
import type { SharedKey } from './ledger.ts'
import { insist, Refusal } from './refusal.ts'

export type KeyPurpose = Pick<SharedKey, 'label' | 'family' | 'settings'>

interface GenerationParts {
  readonly charter: Charter
  /** The number of this member. */
  readonly member: number
  readonly round: string
  readonly purpose: KeyPurpose
  readonly random: Random
}

interface Dealt {
  readonly deals: readonly FrostDeal[]
  readonly digest: string
  readonly secrets: ReadonlyMap<number, Uint8Array>
}

export class KeyGeneration implements Disposable {
  readonly deal: Deal
  readonly charter: Charter
  readonly purpose: KeyPurpose
  readonly #parts: GenerationParts
  readonly #dealer: FrostDealer
  #dealt: Dealt | undefined
  #hasFinished = false
  #isOver = false

  constructor(parts: GenerationParts) {
    const { charter, member, random } = parts
    const { threshold, members } = charter
    this.#parts = parts
    this.charter = charter
    this.purpose = parts.purpose
    this.#dealer = new FrostDealer({ member, members: members.length, threshold }, random)
    const { points, proof } = this.#dealer.deal
    this.deal = { points: points.map((one) => base64urlEncode(one)), proof: base64urlEncode(proof) }
  }

  share(all: readonly Deal[]): void {
    const { charter, member, round, purpose } = this.#parts
    insist(this.#dealt === undefined, 'round_unknown')
    const texts = all.map(textOf)
    const hasOwn = texts[member - 1] === textOf(this.deal)
    insist(hasOwn && all.length === charter.members.length, 'deals_differ')
    const deals = all.map(({ points, proof }) => ({
      points: points.map(bytesOf),
      proof: bytesOf(proof),
    }))
    const secrets = this.#dealer.share(deals)
    if (!secrets.ok) throw this.#blame(secrets)
    const digest = hexEncode(sha256(encodeJson([charter, round, purpose, texts])))
    this.#dealt = { deals, digest, secrets: secrets.value }
  }

  secretFor(member: number, digest: string): string {
    const secret = this.#dealt?.secrets.get(member)
    insist(secret !== undefined, 'round_unknown')
    insist(digest === this.#dealt?.digest, 'deals_differ')
    return base64urlEncode(secret)
  }

  /** The caller wipes the share. */
  async finish(ask: Ask) {
    const { charter, member: own, round } = this.#parts
    insist(this.#dealt !== undefined && !this.#hasFinished, 'round_unknown')
    this.#hasFinished = true
    const { deals, digest } = this.#dealt
    const secrets = new Map<number, Uint8Array>()
    const fetch = async (agent: string, at: number) => {
      if (at + 1 === own) return
      const { secret } = await ask(agent, { kind: 'secret', round, digest }).catch((error) => {
        throw error instanceof Refusal ? new Refusal(error.fault, { blames: agent }) : error
      })
      secrets.set(at + 1, bytesOf(secret))
    }
    try {
      await Promise.all(charter.members.map(fetch))
      insist(!this.#isOver, 'round_unknown')
      const key = this.#dealer.finish(deals, secrets)
      if (!key.ok) throw this.#blame(key)
      return key.value
    } finally {
      for (const secret of secrets.values()) secret.fill(0)
    }
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#dealer[Symbol.dispose]()
    for (const secret of this.#dealt?.secrets.values() ?? []) secret.fill(0)
  }

  #blame({ fault, member }: FrostBlame): Refusal {
    return new Refusal(fault, { blames: this.#parts.charter.members[member - 1] as string })
  }
}

function textOf({ points, proof }: Deal): string {
  return [...points, proof].join()
}
