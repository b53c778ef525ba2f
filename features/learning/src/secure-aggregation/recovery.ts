// Removes the masks from a sum. The own mask of each present member is restored from the shares of its
// seed. Masks between two present members cancel each other out. A member that has dropped out leaves
// the masks that it has in common with its neighbours, which follow from its restored mask key.
//
// A restored secret is compared with what the member has shown of it before. So a neighbour that gives
// a wrong share is noticed, and is left out if there are enough others.

import { equalBytes, err, ok, type Result } from '@myelin/base'
import { sha256, wipe, X25519KeyPair } from '@myelin/crypto'
import { type LongWork, sliceLength } from './long-work.ts'
import { addTerms, maskSeed, type Term } from './masks.ts'
import type { Attendance, OpenedShares } from './messages.ts'
import type { Roster } from './roster.ts'
import { combineShares, type SecretShare } from './shamir.ts'

/** A large cohort with dropouts has thousands of masks, too many for one slice. */
const masksAtOnce = 64

/** Why the masks cannot be removed. */
export type RecoveryFault = 'shares_missing' | 'shares_wrong'

/** What the members have sent. */
export interface RecoveryParts {
  readonly roster: Roster
  readonly attendance: Attendance
  readonly seedHashes: ReadonlyMap<number, Uint8Array>
  readonly opened: ReadonlyMap<number, OpenedShares>
  /** The words of each number. */
  readonly width: number
}

/** Returns the sum without masks, in the same memory. */
export function* removingMasks(
  sum: Uint32Array,
  parts: RecoveryParts,
): LongWork<Result<Uint32Array, RecoveryFault>> {
  const { roster, attendance, seedHashes, width } = parts
  const shares = sharesByMember(parts)
  const restore = (member: number, isRight: (secret: Uint8Array) => boolean) =>
    restoreSecret(shares.get(member) ?? [], roster.neighbourhoods.threshold, isRight)
  const masks: Term[] = []
  for (const member of attendance.present) {
    const hash = seedHashes.get(member)!
    const seed = restore(member, (secret) => equalBytes(sha256(secret), hash))
    if (!seed.ok) return seed
    masks.push({ seed: maskSeed(seed.value, roster.session, 'own'), sign: -1 })
  }
  const present = new Set(attendance.present)
  for (const member of attendance.dropped) {
    const { maskKey } = roster.members[member]!
    const secret = restore(member, (bytes) => equalBytes(publicKeyOf(bytes), maskKey))
    if (!secret.ok) return secret
    using pair = X25519KeyPair.fromSecret(secret.value)
    wipe(secret.value)
    for (const other of roster.neighbourhoods.of(member)) {
      if (!present.has(other)) continue
      const seed = maskSeed(pair.agree(roster.members[other]!.maskKey)!, roster.session, 'pair')
      // This undoes what `AggregationMember.mask` did for `other`.
      masks.push({ seed, sign: other > member ? -1 : 1 })
    }
  }
  for (let at = 0; at < masks.length; at += masksAtOnce) {
    if (at > 0 && sum.length * masksAtOnce >= sliceLength) yield
    yield* addTerms(sum, masks.slice(at, at + masksAtOnce), width)
  }
  return ok(sum)
}

/** The numbers of the shares are the places in the list of the member and its neighbours. */
function sharesByMember({ roster, opened }: RecoveryParts): Map<number, SecretShare[]> {
  const byMember = new Map<number, SecretShare[]>()
  for (const [holder, { members, shares }] of opened) {
    for (const [at, of] of members.entries()) {
      if (of >= roster.members.length) continue
      const x = [of, ...roster.neighbourhoods.of(of)].indexOf(holder) + 1
      const known = byMember.get(of) ?? []
      const isNew = x > 0 && !known.some((share) => share.x === x)
      if (isNew) byMember.set(of, [...known, { x, bytes: shares[at]! }])
    }
  }
  return byMember
}

/** Tries other shares as long as the secret is wrong, moving on by one of them each time. */
function restoreSecret(
  shares: readonly SecretShare[],
  threshold: number,
  isRight: (secret: Uint8Array) => boolean,
): Result<Uint8Array, RecoveryFault> {
  if (shares.length < threshold) return err('shares_missing')
  const twice = [...shares, ...shares]
  const attempts = shares.length === threshold ? 1 : shares.length
  for (let start = 0; start < attempts; start += 1) {
    const secret = combineShares(twice.slice(start, start + threshold))
    if (isRight(secret)) return ok(secret)
  }
  return err('shares_wrong')
}

function publicKeyOf(secret: Uint8Array): Uint8Array {
  using pair = X25519KeyPair.fromSecret(secret)
  return pair.publicKey
}
