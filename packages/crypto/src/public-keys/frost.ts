// FROST(Ed25519, SHA-512) of RFC 9591, and the key generation without a dealer of Komlo and Goldberg
// ("FROST", 2020, figure 1). The signatures are ordinary ones of RFC 8032. Members are numbered
// from 1. Shares move to other members as in Wong, Wang and Wing ("Verifiable Secret Redistribution
// for Archive Systems", 2002).
// What other members have sent never throws, and a fault names the member that caused it.

import {
  concatBytes,
  equalBytes,
  err,
  type Ok,
  ok,
  type Random,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { ed25519, ed25519_FROST as frost } from '@noble/curves/ed25519.js'
import { bytesToNumberLE, hexToBytes } from '@noble/curves/utils.js'
import { sha512 } from '@noble/hashes/sha2.js'
import { refuseInFipsMode } from '../fips-mode.ts'

const { Point } = ed25519
/** The library's types exclude shared memory, which no caller passes. */
type Bytes = Uint8Array<ArrayBuffer>
const proofContext = utf8Encode('FROST-ED25519-SHA512-v1dkg')

/** What all members know of a key. */
export interface FrostGroup {
  readonly threshold: number
  /** The Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array
  /** The public key of each member's share, in the order of their numbers. */
  readonly verifyingShares: readonly Uint8Array[]
}

/** One member's part of a key. The caller wipes `secret`. */
export interface FrostShare {
  readonly member: number
  readonly secret: Uint8Array
}

/** What a member publishes in the first round of a signature (§5.1). */
export interface FrostCommitment {
  readonly member: number
  readonly hiding: Uint8Array
  readonly binding: Uint8Array
}

/** What a member publishes in the first round of key generation. */
export interface FrostDeal {
  /** The commitments to its coefficients, one point for each. */
  readonly points: readonly Uint8Array[]
  /** Proves that it knows the first coefficient, so that it cannot cancel those of the others. */
  readonly proof: Uint8Array
}

/** A fault with the number of the member whose input has caused it. */
export interface FrostBlame {
  readonly ok: false
  readonly fault: 'deal_invalid' | 'key_share_invalid' | 'commitment_invalid' | 'share_invalid'
  readonly member: number
}

/** The two nonces of one signature. They cannot be exported, because a second use reveals the share. */
export class FrostNonces implements Disposable {
  readonly commitment: FrostCommitment
  readonly #nonces: ReturnType<typeof frost.commit>['nonces']
  #isUsed = false

  constructor(share: FrostShare, random: Random) {
    refuseInFipsMode('FROST')
    const { nonces, commitments } = frost.commit(secretOf(share), bytesFrom(random))
    this.#nonces = nonces
    const { hiding, binding } = commitments
    this.commitment = { member: share.member, hiding, binding }
  }

  /** Returns the signature share (§5.2). The nonces are gone afterwards, also after a fault. */
  sign(
    key: { readonly group: FrostGroup; readonly share: FrostShare },
    commitments: readonly FrostCommitment[],
    message: Uint8Array,
  ): Result<Uint8Array, 'nonces_used' | 'commitments_invalid'> {
    if (this.#isUsed) return err('nonces_used')
    const { group, share } = key
    try {
      if (commitments.some(({ member }) => group.verifyingShares[member - 1] === undefined))
        return err('commitments_invalid')
      const list = commitments.map(commitmentOf)
      return ok(frost.signShare(secretOf(share), publicOf(group), this.#nonces, list, message))
    } catch {
      // The list is too short, repeats a member, lacks this one's commitment or has a bad point.
      return err('commitments_invalid')
    } finally {
      this[Symbol.dispose]()
    }
  }

  [Symbol.dispose](): void {
    this.#isUsed = true
    this.#nonces.hiding.fill(0)
    this.#nonces.binding.fill(0)
  }
}

/** Whether both points are of prime order (§3.1). */
export function isFrostCommitment({ hiding, binding }: FrostCommitment): boolean {
  return pointOf(hiding) !== undefined && pointOf(binding) !== undefined
}

/** Returns the signature (§5.3). `shares` has one for each of at least `threshold` commitments. */
export function aggregateFrost(
  group: FrostGroup,
  round: {
    readonly commitments: readonly FrostCommitment[]
    readonly shares: readonly Uint8Array[]
  },
  message: Uint8Array,
): Ok<Uint8Array> | FrostBlame {
  const { commitments, shares } = round
  const list = commitments.map(commitmentOf)
  const byMember = list.map(({ identifier }, at) => [identifier, shares[at]])
  try {
    return ok(frost.aggregate(publicOf(group), list, message, Object.fromEntries(byMember)))
  } catch (error) {
    const forged = commitments.find((commitment) => !isFrostCommitment(commitment))
    if (forged !== undefined)
      return { ok: false, fault: 'commitment_invalid', member: forged.member }
    const [cheater] = (error as { cheaters?: readonly string[] }).cheaters ?? []
    const member = commitments.find((one) => idOf(one.member) === cheater)?.member
    // No member is to blame, so the caller has passed too few.
    if (member === undefined) throw error
    return { ok: false, fault: 'share_invalid', member }
  }
}

/** Whether a deal has the right degree, and a proof by this member. */
export function isFrostDeal({ points, proof }: FrostDeal, member: number, threshold: number) {
  if (points.length !== threshold || proof.length !== 64) return false
  const [first, ...others] = points.map(pointOf)
  const nonce = pointOf(proof.subarray(0, 32))
  const answer = bytesToNumberLE(proof.subarray(32))
  if (!first || !nonce || others.includes(undefined) || !Point.Fn.isValid(answer)) return false
  const input = concatBytes(
    proofContext,
    hexToBytes(idOf(member)),
    first.toBytes(),
    nonce.toBytes(),
  )
  const challenge = Point.Fn.create(bytesToNumberLE(sha512(input)))
  return Point.BASE.multiplyUnsafe(answer).equals(nonce.add(first.multiplyUnsafe(challenge)))
}

/** One member's part in the generation of one key. All members must see the same deals. */
export class FrostDealer implements Disposable {
  readonly deal: FrostDeal
  readonly #member: number
  readonly #signers: { readonly min: number; readonly max: number }
  readonly #secret: ReturnType<typeof frost.DKG.round1>['secret']

  constructor(
    place: { readonly member: number; readonly members: number; readonly threshold: number },
    random: Random,
  ) {
    refuseInFipsMode('FROST')
    this.#member = place.member
    this.#signers = { min: place.threshold, max: place.members }
    const made = frost.DKG.round1(idOf(place.member), this.#signers, undefined, bytesFrom(random))
    this.#secret = made.secret
    this.deal = { points: made.public.commitment, proof: made.public.proofOfKnowledge }
  }

  /** Takes the deals of all members in order. Returns a secret for each other member, by its number. */
  share(deals: readonly FrostDeal[]): Ok<ReadonlyMap<number, Uint8Array>> | FrostBlame {
    const others = this.#others()
    for (const member of others) {
      const deal = deals[member - 1]
      if (deal === undefined || !isFrostDeal(deal, member, this.#signers.min))
        return { ok: false, fault: 'deal_invalid', member }
    }
    const made = frost.DKG.round2(this.#secret, this.#packages(deals))
    return ok(new Map(others.map((one) => [one, made[idOf(one)]?.signingShare as Uint8Array])))
  }

  /** Takes the same deals as `share`, and the secret that each other member has made for this one. */
  finish(
    deals: readonly FrostDeal[],
    secrets: ReadonlyMap<number, Uint8Array>,
  ): Ok<{ readonly group: FrostGroup; readonly share: FrostShare }> | FrostBlame {
    const signers = this.#signers
    const received = []
    for (const member of this.#others()) {
      const secret = secrets.get(member) ?? new Uint8Array(0)
      const points = deals[member - 1]?.points ?? []
      if (!isShareOf(points, { member: this.#member, secret }, signers.max))
        return { ok: false, fault: 'key_share_invalid', member }
      received.push({ identifier: idOf(member), signingShare: secret as Bytes })
    }
    const key = frost.DKG.round3(this.#secret, this.#packages(deals), received)
    const group = {
      threshold: signers.min,
      publicKey: key.public.commitments[0] as Uint8Array,
      verifyingShares: deals.map((_, at) => key.public.verifyingShares[idOf(at + 1)] as Uint8Array),
    }
    return ok({ group, share: { member: this.#member, secret: key.secret.signingShare } })
  }

  [Symbol.dispose](): void {
    frost.DKG.clean(this.#secret)
  }

  #others(): number[] {
    const all = Array.from({ length: this.#signers.max }, (_, at) => at + 1)
    return all.filter((member) => member !== this.#member)
  }

  #packages(deals: readonly FrostDeal[]) {
    return this.#others().map((member) => {
      const { points, proof } = deals[member - 1] as FrostDeal
      return {
        identifier: idOf(member),
        commitment: points as Bytes[],
        proofOfKnowledge: proof as Bytes,
      }
    })
  }
}

/** What an old member gives a new one: a share of its own share. */
export interface FrostSubshare {
  /** The number of the old member. */
  readonly member: number
  /** The commitments to its coefficients. All new members must see the same ones. */
  readonly points: readonly Uint8Array[]
  readonly secret: Uint8Array
}

/** Splits a share among new members. The caller wipes `secrets`, which are in their order. */
export function splitFrostShare(
  share: Uint8Array,
  { members, threshold }: { readonly members: number; readonly threshold: number },
  random: Random,
): { readonly points: readonly Uint8Array[]; readonly secrets: readonly Uint8Array[] } {
  refuseInFipsMode('FROST')
  const signers = { min: threshold, max: members }
  const made = frost.trustedDealer(signers, undefined, share as Bytes, bytesFrom(random))
  const secretAt = (_: unknown, at: number) =>
    made.secretShares[idOf(at + 1)]?.signingShare as Bytes
  return { points: made.public.commitments, secrets: Array.from({ length: members }, secretAt) }
}

/**
 * Returns a new member's share of the same key, from the subshares of at least a threshold of
 * different old members. It lies on a new polynomial, so no old share combines with it.
 */
export function combineFrostSubshares(
  before: FrostGroup,
  place: { readonly member: number; readonly members: number; readonly threshold: number },
  subshares: readonly FrostSubshare[],
): Ok<{ readonly group: FrostGroup; readonly share: FrostShare }> | FrostBlame {
  refuseInFipsMode('FROST')
  const { threshold, members } = place
  const dealers = subshares.map(({ member }) => member)
  let sums = Array.from({ length: threshold }, () => Point.ZERO)
  for (const { member, points, secret } of subshares) {
    const decoded = points.flatMap((one) => pointOf(one) ?? [])
    const own = pointOf(before.verifyingShares[member - 1] ?? new Uint8Array(0))
    const isWhole = points.length === threshold && decoded.length === threshold
    if (!isWhole || own === undefined || !decoded[0]?.equals(own))
      return { ok: false, fault: 'deal_invalid', member }
    if (!isShareOf(points, { member: place.member, secret }, members))
      return { ok: false, fault: 'key_share_invalid', member }
    const weight = lagrangeAtZero(member, dealers)
    sums = decoded.map((point, at) => point.multiplyUnsafe(weight).add(sums[at] ?? Point.ZERO))
  }
  const valueAt = (x: number) =>
    sums.reduceRight((sum, point) => sum.multiplyUnsafe(BigInt(x)).add(point)).toBytes()
  const { publicKey } = before
  // A new member knows the old group only from the dealers, so all of them are to blame here.
  if (dealers.length < before.threshold || !equalBytes(valueAt(0), publicKey))
    return { ok: false, fault: 'deal_invalid', member: dealers[0] ?? 1 }
  const signers = { min: before.threshold, max: before.verifyingShares.length }
  const secret = frost.combineSecret(subshares.map(secretOf), signers)
  const verifyingShares = Array.from({ length: members }, (_, at) => valueAt(at + 1))
  return ok({
    group: { threshold, publicKey, verifyingShares },
    share: { member: place.member, secret },
  })
}

/** Feldman's check (RFC 9591 appendix C.2). */
function isShareOf(points: readonly Uint8Array[], share: FrostShare, members: number): boolean {
  const signers = { min: points.length, max: members }
  const commitments = points as Bytes[]
  try {
    frost.validateSecret(secretOf(share), { signers, commitments, verifyingShares: {} })
    return true
  } catch {
    return false
  }
}

/** RFC 9591 §4.2. The library interpolates only scalars. */
function lagrangeAtZero(member: number, all: readonly number[]): bigint {
  const { Fn } = Point
  return all
    .filter((other) => other !== member)
    .map((other) => Fn.div(BigInt(other), Fn.create(BigInt(other - member))))
    .reduce((product, factor) => Fn.mul(product, factor), 1n)
}

function idOf(member: number): string {
  return frost.Identifier.fromNumber(member)
}

function secretOf({ member, secret }: FrostShare) {
  return { identifier: idOf(member), signingShare: secret as Bytes }
}

function commitmentOf({ member, hiding, binding }: FrostCommitment) {
  return { identifier: idOf(member), hiding: hiding as Bytes, binding: binding as Bytes }
}

/** Signing needs only the first commitment of the group, which is its key. */
function publicOf({ threshold, publicKey, verifyingShares }: FrostGroup) {
  return {
    signers: { min: threshold, max: verifyingShares.length },
    commitments: [publicKey as Bytes],
    verifyingShares: Object.fromEntries(
      verifyingShares.map((key, at) => [idOf(at + 1), key as Bytes]),
    ),
  }
}

function pointOf(bytes: Uint8Array) {
  try {
    const point = Point.fromBytes(bytes)
    return !point.is0() && point.isTorsionFree() ? point : undefined
  } catch {
    return undefined
  }
}

function bytesFrom(random: Random) {
  return (length = 32) => {
    const bytes = new Uint8Array(length)
    random.fill(bytes)
    return bytes
  }
}
