// One member of a secure aggregation (Bonawitz et al. 2017, figure 4, with its additions against an
// active server). The server drives it through five steps, in this order and each once. A member
// that finds anything wrong stops for good, and the server gets nothing more from it.
//
//   advertise   signs two new keys for the terms
//   shareKeys   splits its secrets among its neighbours
//   mask        adds the masks to its vector
//   consent     signs who is present
//   open        gives back one share of each neighbour: of its own seed if it is present, and of its
//               mask key if it has dropped out, but never both

import { equalBytes, err, ok, type Random, type Result } from '@myelin/base'
import { sha256, wipe, X25519KeyPair } from '@myelin/crypto'
import type { StatementSigner } from '../statement-signer.ts'
import {
  type AttendanceFault,
  type ConsentsFault,
  checkAttendance,
  checkConsents,
  consentStatement,
} from './attendance.ts'
import { atOnce } from './long-work.ts'
import { addTerms, maskSeed } from './masks.ts'
import {
  type AggregationTerms,
  type Attendance,
  type Consents,
  encodeMemberKeys,
  type OpenedShares,
  type SealedShares,
  type SharesOffer,
} from './messages.ts'
import {
  areKeysGenuine,
  keysStatement,
  type Roster,
  type RosterFault,
  readRoster,
} from './roster.ts'
import { openShares, type SharePair, sealShares } from './sealed-shares.ts'
import { type SecretShare, splitSecret } from './shamir.ts'

/** Why a member stops. */
export type MemberFault =
  | RosterFault
  | AttendanceFault
  | ConsentsFault
  | 'attendance_contradictory'
  | 'keys_unsigned'
  | 'message_out_of_order'
  | 'own_keys_missing'
  | 'self_declared_dropped'
  | 'shares_forged'
  | 'shares_too_few'
  | 'shares_unexpected'
  | 'vector_length_invalid'

/** Options of `AggregationMember`. */
export interface MemberOptions {
  readonly terms: AggregationTerms
  readonly signer: StatementSigner
  readonly random: Random
}

type Step = 'advertise' | 'shareKeys' | 'mask' | 'consent' | 'open' | 'nothing'

/** Takes part in one aggregation. Disposing wipes its secrets. */
export class AggregationMember implements Disposable {
  readonly #options: MemberOptions
  readonly #channel: X25519KeyPair
  readonly #masks: X25519KeyPair
  readonly #ownSeed: Uint8Array
  /** What this member keeps for its neighbours and itself. */
  readonly #kept = new Map<number, SharePair>()
  #next: Step = 'advertise'
  #keys: Uint8Array = new Uint8Array(0)
  #roster: Roster | undefined
  #self = -1
  #attendance: Attendance | undefined

  constructor(options: MemberOptions) {
    this.#options = options
    this.#channel = X25519KeyPair.generate(options.random)
    this.#masks = X25519KeyPair.generate(options.random)
    this.#ownSeed = options.random.fill(new Uint8Array(32))
  }

  /** The checked list of members, once there is one. */
  get roster(): Roster | undefined {
    return this.#roster
  }

  /** Returns the signed keys of this member. */
  async advertise(): Promise<Result<Uint8Array, MemberFault>> {
    if (!this.#begins('advertise', 'shareKeys')) return this.#stop('message_out_of_order')
    const { terms, signer } = this.#options
    const keys = { channelKey: this.#channel.publicKey, maskKey: this.#masks.publicKey }
    const { purpose, statement } = keysStatement(terms, keys)
    const signature = await signer.sign(purpose, statement)
    this.#keys = encodeMemberKeys({ publicKey: signer.publicKey, ...keys, signature })
    return ok(this.#keys)
  }

  /** Checks the other members, and returns encrypted shares for the neighbours. */
  shareKeys(members: readonly Uint8Array[]): Result<SharesOffer, MemberFault> {
    if (!this.#begins('shareKeys', 'mask')) return this.#stop('message_out_of_order')
    const roster = readRoster(this.#options.terms, members)
    if (!roster.ok) return this.#stop(roster.fault)
    this.#self = members.findIndex((keys) => equalBytes(keys, this.#keys))
    if (this.#self < 0) return this.#stop('own_keys_missing')
    // The keys of the others are not used. They show by their consents that they know this roster.
    const neighbours = roster.value.neighbourhoods.of(this.#self)
    const isGenuine = (other: number) =>
      areKeysGenuine(this.#options.terms, roster.value.members[other]!)
    if (!neighbours.every(isGenuine)) return this.#stop('keys_unsigned')
    this.#roster = roster.value
    return ok(this.#split(roster.value))
  }

  #split(roster: Roster): SharesOffer {
    const { random } = this.#options
    const { threshold, of } = roster.neighbourhoods
    const neighbours = [...of(this.#self)]
    // The member keeps the first share itself.
    const xs = Array.from({ length: neighbours.length + 1 }, (_, index) => index + 1)
    const secret = this.#masks.exportSecret()
    const ofKey = splitSecret(secret, { threshold, xs, random })
    const ofSeed = splitSecret(this.#ownSeed, { threshold, xs, random })
    wipe(secret)
    const pairAt = (index: number) => ({
      maskKey: (ofKey[index] as SecretShare).bytes,
      ownSeed: (ofSeed[index] as SecretShare).bytes,
    })
    this.#kept.set(this.#self, pairAt(0))
    const sealed = neighbours.map((to, index) =>
      sealShares(this.#channel, { roster, from: this.#self, to }, pairAt(index + 1)),
    )
    return { members: neighbours, sealed, seedHash: sha256(this.#ownSeed) }
  }

  /**
   * Takes the shares of the neighbours, and masks `vector` in place. Neighbours whose shares are
   * missing have dropped out before, and their masks are left out. Each number has `width` words.
   */
  mask(received: SealedShares, vector: Uint32Array, width = 1): Result<Uint32Array, MemberFault> {
    const roster = this.#roster
    if (!this.#begins('mask', 'consent') || roster === undefined)
      return this.#stop('message_out_of_order')
    if (vector.length !== this.#options.terms.values + 1) return this.#stop('vector_length_invalid')
    const neighbours = new Set(roster.neighbourhoods.of(this.#self))
    for (const [at, from] of received.members.entries()) {
      if (!neighbours.delete(from)) return this.#stop('shares_unexpected')
      const way = { roster, from, to: this.#self }
      const pair = openShares(this.#channel, way, received.sealed[at]!)
      if (pair === undefined) return this.#stop('shares_forged')
      this.#kept.set(from, pair)
    }
    if (this.#kept.size < roster.neighbourhoods.threshold) return this.#stop('shares_too_few')
    const masks = [{ seed: maskSeed(this.#ownSeed, roster.session, 'own'), sign: 1 as 1 | -1 }]
    for (const other of received.members) {
      // The roster holds only keys with which `agree` succeeds.
      const shared = this.#masks.agree(roster.members[other]!.maskKey)!
      const seed = maskSeed(shared, roster.session, 'pair')
      // One of the two adds the mask and the other one subtracts it, so it is not in the sum.
      masks.push({ seed, sign: this.#self > other ? 1 : -1 })
      wipe(shared)
    }
    atOnce(addTerms(vector, masks, width))
    for (const { seed } of masks) wipe(seed)
    return ok(vector)
  }

  /** Signs who is present. The member signs one list only. */
  async consent(attendance: Attendance): Promise<Result<Uint8Array, MemberFault>> {
    const roster = this.#roster
    if (!this.#begins('consent', 'open') || roster === undefined)
      return this.#stop('message_out_of_order')
    const checked = checkAttendance(attendance, roster)
    if (!checked.ok) return this.#stop(checked.fault)
    const { present, dropped } = attendance
    if (!present.includes(this.#self)) return this.#stop('self_declared_dropped')
    // The masks in the vector are those of all neighbours that sent shares, so all have to be named.
    const near = new Set([this.#self, ...roster.neighbourhoods.of(this.#self)])
    const named = [...present, ...dropped].filter((member) => near.has(member))
    const isWhole = named.length === this.#kept.size && named.every((one) => this.#kept.has(one))
    if (!isWhole) return this.#stop('attendance_contradictory')
    this.#attendance = attendance
    const { purpose, statement } = consentStatement(attendance, roster)
    return ok(await this.#options.signer.sign(purpose, statement))
  }

  /** Gives the shares back if enough members have signed the same list, and wipes everything. */
  open(consents: Consents): Result<OpenedShares, MemberFault> {
    const roster = this.#roster
    const attendance = this.#attendance
    if (!this.#begins('open', 'nothing') || roster === undefined || attendance === undefined)
      return this.#stop('message_out_of_order')
    const checked = checkConsents(consents, attendance, roster)
    if (!checked.ok) return this.#stop(checked.fault)
    const present = new Set(attendance.present)
    const shares = [...this.#kept].map(([of, { ownSeed, maskKey }]) =>
      (present.has(of) ? ownSeed : maskKey).slice(),
    )
    const members = [...this.#kept.keys()]
    this[Symbol.dispose]()
    return ok({ members, shares })
  }

  [Symbol.dispose](): void {
    this.#next = 'nothing'
    this.#channel[Symbol.dispose]()
    this.#masks[Symbol.dispose]()
    wipe(this.#ownSeed)
    for (const { maskKey, ownSeed } of this.#kept.values()) {
      wipe(maskKey)
      wipe(ownSeed)
    }
    this.#kept.clear()
  }

  #begins(step: Step, next: Step): boolean {
    const isTurn = this.#next === step
    if (isTurn) this.#next = next
    return isTurn
  }

  #stop<Fault extends MemberFault>(fault: Fault): Result<never, Fault> {
    this[Symbol.dispose]()
    return err(fault)
  }
}
