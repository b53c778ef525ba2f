// The server of a secure aggregation (Bonawitz et al. 2017, figure 4). It carries the messages of
// `AggregationMember` and learns the sum of all vectors, but no vector. Members may drop out at any
// step. The server goes on with the others as long as they are a quorum.
//
// Call the methods in the order in which they stand here. Each `take` counts what one member has
// sent, and the method after it ends the step. The server keeps one vector, the sum.

import { compareBytes, equalBytes, err, ok, type Result } from '@myelin/base'
import { verifyStatement } from '@myelin/identity'
import { quorumOf } from '../quorum.ts'
import { consentStatement } from './attendance.ts'
import { atOnce, type LongWork } from './long-work.ts'
import { addTerms } from './masks.ts'
import {
  type AggregationTerms,
  type Attendance,
  type Consents,
  decodeMemberKeys,
  type OpenedShares,
  type SealedShares,
  type SharesOffer,
} from './messages.ts'
import { type RecoveryFault, removingMasks } from './recovery.ts'
import { areKeysGenuine, type Roster, type RosterFault, readRoster } from './roster.ts'

/** Why something that a member has sent is refused. The aggregation goes on without it. */
export type TakeFault =
  | 'consent_forged'
  | 'keys_malformed'
  | 'keys_of_another'
  | 'keys_unsigned'
  | 'member_not_awaited'
  | 'shares_incomplete'
  | 'vector_length_invalid'

/** Why an aggregation cannot go on. */
export type AggregationFault = RosterFault | RecoveryFault | 'members_too_few'

/** Adds up the vectors of members without seeing any of them. */
export class Aggregation {
  readonly terms: AggregationTerms
  readonly #keys: { readonly publicKey: Uint8Array; readonly encoded: Uint8Array }[] = []
  #roster: Roster | undefined
  readonly #offers = new Map<number, SharesOffer>()
  readonly #width: number
  readonly #sum: Uint32Array
  readonly #present = new Set<number>()
  #attendance: Attendance | undefined
  readonly #consents = new Map<number, Uint8Array>()
  readonly #opened = new Map<number, OpenedShares>()

  /** Each number of a vector has `width` words. */
  constructor(terms: AggregationTerms, width = 1) {
    this.#width = width
    this.terms = terms
    this.#sum = new Uint32Array(terms.values + 1)
  }

  /** Takes the signed keys of the agent with this public key. */
  takeKeys(publicKey: Uint8Array, encoded: Uint8Array): Result<void, TakeFault> {
    const keys = decodeMemberKeys(encoded)
    if (!keys.ok) return keys
    if (!equalBytes(keys.value.publicKey, publicKey)) return err('keys_of_another')
    const isKnown = this.#keys.some((other) => equalBytes(other.publicKey, publicKey))
    if (isKnown || this.#roster !== undefined) return err('member_not_awaited')
    if (!areKeysGenuine(this.terms, keys.value)) return err('keys_unsigned')
    this.#keys.push({ publicKey, encoded })
    return ok(undefined)
  }

  /** Ends the list of members, and returns it for all of them. */
  closeRoster(): Result<{ readonly members: Uint8Array[] }, AggregationFault> {
    this.#keys.sort((a, b) => compareBytes(a.publicKey, b.publicKey))
    const members = this.#keys.map(({ encoded }) => encoded)
    const roster = readRoster(this.terms, members)
    if (!roster.ok) return roster
    this.#roster = roster.value
    return ok({ members })
  }

  /** The number of the agent with this public key; -1 if it is no member. */
  numberOf(publicKey: Uint8Array): number {
    return this.#keys.findIndex((keys) => equalBytes(keys.publicKey, publicKey))
  }

  takeShares(member: number, offer: SharesOffer): Result<void, TakeFault> {
    if (this.#roster?.members[member] === undefined || this.#offers.has(member))
      return err('member_not_awaited')
    const neighbours = this.#roster.neighbourhoods.of(member)
    const isWhole =
      offer.members.length === neighbours.length &&
      neighbours.every((neighbour, at) => neighbour === offer.members[at])
    if (!isWhole) return err('shares_incomplete')
    this.#offers.set(member, offer)
    return ok(undefined)
  }

  /** Returns what the neighbours have sent to a member. Begin when no more shares will be taken. */
  sharesFor(member: number): SealedShares {
    const neighbours = this.#roster?.neighbourhoods.of(member) ?? []
    const members = neighbours.filter((neighbour) => this.#offers.has(neighbour))
    const sealed = members.map((neighbour) => {
      const { members: recipients, sealed: all } = this.#offers.get(neighbour) as SharesOffer
      return all[recipients.indexOf(member)] as Uint8Array
    })
    return { members, sealed }
  }

  /** Adds a masked vector to the sum. */
  takeVector(member: number, vector: Uint32Array): Result<void, TakeFault> {
    const adding = this.takeLongVector(member, vector)
    return adding.ok ? ok(atOnce(adding.value)) : adding
  }

  /** The same in slices. Run the generator to its end before `finish`, and leave the vector as it is until then. */
  takeLongVector(member: number, vector: Uint32Array): Result<LongWork, TakeFault> {
    const isAwaited = this.#offers.has(member) && !this.#present.has(member)
    if (!isAwaited || this.#attendance !== undefined) return err('member_not_awaited')
    if (vector.length !== this.#sum.length) return err('vector_length_invalid')
    this.#present.add(member)
    return ok(addTerms(this.#sum, [{ words: vector, sign: 1 }], this.#width))
  }

  /** Ends the vectors, and returns who is present, for all of them. */
  closeVectors(): Result<Attendance, AggregationFault> {
    const sent = [...this.#offers.keys()].sort((a, b) => a - b)
    const present = sent.filter((member) => this.#present.has(member))
    const dropped = sent.filter((member) => !this.#present.has(member))
    if (present.length < quorumOf(this.#keys.length)) return err('members_too_few')
    this.#attendance = { present, dropped }
    return ok(this.#attendance)
  }

  takeConsent(member: number, signature: Uint8Array): Result<void, TakeFault> {
    const attendance = this.#attendance
    const roster = this.#roster
    const isAwaited = this.#present.has(member) && !this.#consents.has(member)
    if (!isAwaited || roster === undefined || attendance === undefined)
      return err('member_not_awaited')
    const { publicKey } = roster.members[member]!
    if (!verifyStatement(publicKey, consentStatement(attendance, roster), signature))
      return err('consent_forged')
    this.#consents.set(member, signature)
    return ok(undefined)
  }

  /** Ends the consents, and returns them for all members. */
  closeConsents(): Result<Consents, AggregationFault> {
    if (this.#consents.size < quorumOf(this.#keys.length)) return err('members_too_few')
    return ok({ members: [...this.#consents.keys()], signatures: [...this.#consents.values()] })
  }

  takeOpened(member: number, opened: OpenedShares): Result<void, TakeFault> {
    if (!this.#consents.has(member) || this.#opened.has(member)) return err('member_not_awaited')
    this.#opened.set(member, opened)
    return ok(undefined)
  }

  /** Removes the masks and returns the sum of the vectors of all who are present. */
  finish(): Result<Uint32Array, AggregationFault> {
    return atOnce(this.finishLong())
  }

  /** The same in slices. */
  *finishLong(): LongWork<Result<Uint32Array, AggregationFault>> {
    const roster = this.#roster
    const attendance = this.#attendance
    if (roster === undefined || attendance === undefined) return err('members_too_few')
    const seedHashes = new Map(
      [...this.#offers].map(([member, { seedHash }]) => [member, seedHash]),
    )
    const parts = { roster, attendance, seedHashes, opened: this.#opened, width: this.#width }
    return yield* removingMasks(this.#sum, parts)
  }
}
