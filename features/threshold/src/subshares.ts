// Splits the shares of a dealer for new members, and combines what a new member has got from all
// dealers. A new member believes of a key only what a threshold of dealers says alike.

import { type Charter, keyFingerprint, type MemberChange } from '@myelin/authority/members'
import { base64urlEncode, type Random } from '@myelin/base'
import { decodeSpki } from '@myelin/crypto'
import { combineFrostSubshares, type FrostGroup, splitFrostShare } from '@myelin/crypto/frost'
import type { KeyFacts, Subshares } from './calls.ts'
import { bytesOf } from './forms.ts'
import type { Ledger, SharedKey } from './ledger.ts'
import { keysMax } from './limits.ts'
import { insist, Refusal } from './refusal.ts'

type Split = ReturnType<typeof splitFrostShare> & { readonly facts: KeyFacts }

/** The subshares of one dealer in one round. They are never stored. */
export class Dealing implements Disposable {
  readonly #splits: Promise<Split[]>

  constructor(ledger: Ledger, { members, threshold }: MemberChange, random: Random) {
    const split = async (key: SharedKey) => {
      const { sealedShare: _, ...facts } = key
      const share = await ledger.openShare(key)
      const made = splitFrostShare(share, { members: members.length, threshold }, random)
      share.fill(0)
      return { ...made, facts }
    }
    this.#splits = Promise.all(Object.values(ledger.state.keys).map(split))
  }

  /** `at` is the index of a new member. */
  async keysFor(at: number): Promise<Subshares['keys']> {
    return (await this.#splits).map(({ facts, points, secrets }) => ({
      facts,
      points: points.map((one) => base64urlEncode(one)),
      secret: base64urlEncode(secrets[at] as Uint8Array),
    }))
  }

  [Symbol.dispose](): void {
    const wipe = (splits: Split[]) => {
      for (const secret of splits.flatMap(({ secrets }) => secrets)) secret.fill(0)
    }
    this.#splits.then(wipe, () => {})
  }
}

/** Takes the answers by the ids of their dealers. Throws `Refusal`. */
export async function combineSubshares(
  { ledger, self }: { readonly ledger: Ledger; readonly self: string },
  { before: { charter }, members, threshold }: MemberChange,
  answers: ReadonlyMap<string, Subshares>,
): Promise<Record<string, SharedKey>> {
  const place = { member: members.indexOf(self) + 1, members: members.length, threshold }
  const offers = [...answers].flatMap(([dealer, { keys }]) =>
    keys.map((key) => ({ ...key, dealer })),
  )
  const distrusted = [...answers.values()].flatMap((answer) => answer.distrusted)
  const keys: Record<string, SharedKey> = {}
  for (const same of Map.groupBy(offers, ({ facts }) => fixedFacts(facts)).values()) {
    const facts: KeyFacts = Object.assign({}, ...same.map((offer) => offer.facts))
    const fingerprint = keyFingerprint({ publicKey: bytesOf(facts.publicKey) })
    const twice = same.find(({ dealer }, at) => dealer === same[at + 1]?.dealer)
    if (twice !== undefined) throw new Refusal('deal_invalid', { blames: twice.dealer })
    if (same.length < charter.threshold) {
      // A failed key generation leaves a key at some members, which never signs.
      insist(!facts.hasSigned || distrusted.includes(fingerprint), 'key_lost')
      continue
    }
    const subshares = same.map(({ dealer, points, secret }) => ({
      member: charter.members.indexOf(dealer) + 1,
      points: points.map(bytesOf),
      secret: bytesOf(secret),
    }))
    const key = combineFrostSubshares(groupOf(charter, facts), place, subshares)
    for (const { secret } of subshares) secret.fill(0)
    if (!key.ok) throw new Refusal(key.fault, { blames: charter.members[key.member - 1] as string })
    const { group, share } = key.value
    const sealedShare = await ledger
      .sealShare(share.secret, facts.publicKey)
      .finally(() => share.secret.fill(0))
    const verifyingShares = group.verifyingShares.map((one) => base64urlEncode(one))
    const hasSigned = same.some((offer) => offer.facts.hasSigned)
    keys[fingerprint] = { ...facts, hasSigned, verifyingShares, sealedShare }
  }
  insist(Object.keys(keys).length > 0, 'shares_too_few')
  insist(Object.keys(keys).length <= keysMax, 'keys_too_many')
  return keys
}

/** Returns what all members have known of a key since its shares were made, as text. */
export function fixedFacts(facts: KeyFacts): string {
  const { label, family, settings, publicKey, verifyingShares } = facts
  return JSON.stringify([label, family, settings, publicKey, verifyingShares])
}

export function groupOf({ threshold }: Charter, key: KeyFacts): FrostGroup {
  const publicKey = decodeSpki('ed25519', bytesOf(key.publicKey)) as Uint8Array
  return { threshold, publicKey, verifyingShares: key.verifyingShares.map(bytesOf) }
}
