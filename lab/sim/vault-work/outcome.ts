// Verifies the entries at the end of a history by the rules of the manual: each confirmed write is present, was
// replaced by a rule, or was listed by `conflicts`.

import type { Checking } from './checking.ts'
import { noteConflicts } from './erasures.ts'
import {
  describe,
  idOf,
  isDroppedAt,
  isNamedAt,
  isReset,
  isWithdrawn,
  type Version,
} from './ledger.ts'
import { allKeys, counterKey } from './steps.ts'
import type { Member } from './team.ts'
import { type Entry, entryAt } from './views.ts'

/** The values of the counter are multiples of this, and its amounts are the bits below. */
export const resetUnit: number = 2 ** 44

export class Outcome {
  /** The keys that need a value which no member has any more. */
  readonly lostKeys: ReadonlySet<string>
  readonly #parts: Checking
  readonly #member: Member
  readonly #lacksValues: boolean
  readonly #readable: ReadonlySet<Version>
  readonly #dropped: ReadonlySet<Version>

  /** `readers` are the members that are left, when all have met. */
  constructor(parts: Checking, readers: readonly Member[]) {
    this.#parts = parts
    parts.must(readers.length > 0, 'no reader is left')
    this.#member = readers[0] as Member
    this.#lacksValues = readers.some(({ vault }) => vault.lack === 'values')
    this.#readable = new Set(readers.flatMap((one) => [...parts.ledger.readableAt(one)]))
    this.#dropped = new Set(readers.flatMap((one) => noteConflicts(parts, one)))
    this.lostKeys = new Set(
      allKeys.filter((key) => parts.ledger.of(key).some((one) => this.#isLost(one))),
    )
  }

  verify(): void {
    const { ledger, must, count } = this.#parts
    for (const one of ledger.versions) {
      if (one.repeats !== undefined) count('rewritten')
      if (!isWithdrawn(this.#member, one) || ledger.isRepeated(one)) continue
      must(
        one.cleanedBy.size + one.erasedBy.size > 0,
        `a withdrawn write is not written again: ${describe(one)}`,
      )
    }
    for (const key of allKeys) {
      const entry = entryAt(this.#member, key)
      if (this.lostKeys.has(key) || entry === undefined) count('entriesLost')
      else this.#verifyEntry(key, entry)
    }
  }

  #verifyEntry(key: string, { value, updates }: Entry): void {
    const { ledger, must, count } = this.#parts
    const all = ledger.of(key)
    const counting = all.filter((one) => this.#counts(one))
    const winner = counting.filter(isReset).sort(byAge).at(-1)
    const amounts = key === counterKey ? Number(value ?? 0) % resetUnit : 0
    const base = key === counterKey ? Number(value ?? 0) - amounts || undefined : value
    must(
      base === winner?.value,
      `the last writer has not won: ${key} is ${value}, not ${winner?.value}`,
    )
    for (const one of all) {
      const versions = all.filter((other) => other.kind === one.kind && other.value === one.value)
      if (one.kind === 'add' || one.kind === 'append') {
        const isPresent =
          one.kind === 'add'
            ? Math.floor(amounts / Number(one.value)) % 2 === 1
            : updates.includes(String(one.value))
        const isDue = (version: Version) =>
          (this.#counts(version) || (one.kind === 'add' && !this.#isVoid(version))) && // A writer does not end an update that did not count at its copy then.
          (winner === undefined ||
            !ends(winner, version) ||
            (one.kind === 'append' && ledger.mayBeDropped(version)))
        if (isPresent) must(versions.some(isDue), `an ended ${one.kind} counts: ${describe(one)}`)
        else if (!this.#isVoid(one))
          must(this.#wasEnded(one, winner), `a confirmed ${one.kind} is lost: ${describe(one)}`)
        if (isPresent && one.kind === 'append' && winner !== undefined && one.stamp < winner.stamp)
          count('updatesKept')
      } else if (one !== winner && !this.#isVoid(one)) {
        const isReplaced = all.some(
          (other) => isReset(other) && other.stored.has(idOf(one)) && this.#hasReplaced(other, one),
        )
        // Two deletions agree, and an erased one has had its effect.
        const isDone = one.kind === 'delete' && (base === undefined || one.erasedBy.size > 0)
        must(
          isReplaced || isDone || one.listed.size > 0,
          `a confirmed ${one.kind} is lost: ${describe(one)}`,
        )
      }
    }
  }

  /** Whether an amount or an update may be missing. */
  #wasEnded(version: Version, winner: Version | undefined): boolean {
    const { ledger } = this.#parts
    const resets = ledger.of(version.key).filter(isReset)
    if (version.kind === 'append') {
      const versions = ledger.of(version.key).filter(({ value }) => value === version.value)
      const isHadBy = (reset: Version) => versions.some((one) => reset.had.has(idOf(one)))
      // The updates that only a losing snapshot had count again, unless they were cleaned.
      return (
        (winner !== undefined && isHadBy(winner)) ||
        (version.erasedBy.size > 0 && resets.some(isHadBy))
      )
    }
    if (resets.some((reset) => ends(reset, version) && this.#hasReplaced(reset, version)))
      return true
    // An open fault of the product: a writer that has had a reset starts its sum anew, even if that is dropped later.
    const hasRestarted = (reset: Version) =>
      ends(reset, version) && ledger.had(version.by).has(idOf(reset))
    if (resets.some(hasRestarted)) {
      this.#parts.count('amountsLost')
      return true
    }
    // Amounts after a reset are lost if they were cleaned, and their sum began before it.
    const sum = ledger.of(version.key).filter(({ by, kind }) => by === version.by && kind === 'add')
    const isCut = resets.some((reset) => sum.some((one) => ends(reset, one)))
    return (
      isCut &&
      sum.some((one) => one.stamp >= version.stamp && one.cleanedBy.size + one.erasedBy.size > 0)
    )
  }

  /**
   * A write that has stopped counting gives back what it had replaced, unless that was erased meanwhile. A deletion
   * that cleaning has stripped of its key stays, but `conflicts` cannot list it.
   */
  #hasReplaced(reset: Version, version: Version): boolean {
    const isStripped =
      version.kind === 'delete' && version.cleanedBy.size > 0 && !this.#readable.has(version)
    const isGone = isStripped || version.erasedBy.size > 0
    return reset.stamp >= version.stamp && (!this.#isVoid(reset) || isGone)
  }

  #counts(version: Version): boolean {
    return !this.#isVoid(version) && !isNamedAt(this.#member, version)
  }

  /** Whether it is withdrawn, or a change of rights has dropped it. */
  #isVoid(version: Version): boolean {
    const { ledger } = this.#parts
    if (isWithdrawn(this.#member, version) || this.#dropped.has(version)) return true
    if (this.#readable.has(version) && !isNamedAt(this.#member, version)) return false
    // The members refuse what a revoked agent brings itself, and cleaning erases what was dropped.
    const isRefused =
      !ledger.had(this.#member.at).has(idOf(version)) && !isNamedAt(this.#member, version)
    return (
      ledger.mayBeDropped(version) &&
      (isRefused ||
        (version.listed.has('revoked') && isNamedAt(this.#member, version)) ||
        isDroppedAt(this.#member, version))
    )
  }

  /** An open fault of the product: all members have cleaned its value for a write that was dropped since. */
  #isLost(version: Version): boolean {
    const { ledger } = this.#parts
    if (this.#readable.has(version) || version.cleanedBy.size === 0) return false
    // Without its value, no copy can tell whether the key is below the prefix of its writer.
    if (!this.#counts(version)) return this.#lacksValues && isDroppedAt(this.#member, version)
    const later = ledger
      .of(version.key)
      .filter((one) => one !== version && one.stamp >= version.stamp)
    const winner = later
      .filter((one) => isReset(one) && this.#counts(one))
      .sort(byAge)
      .at(-1)
    if (winner !== undefined && ends(winner, version)) return false
    return later.some((one) => this.#isVoid(one))
  }
}

/** A value or a deletion ends all that is dated before it, but of the updates only those that its writer had. */
function ends(reset: Version, version: Version): boolean {
  return reset.stamp >= version.stamp && (version.kind !== 'append' || reset.had.has(idOf(version)))
}

function byAge(a: Version, b: Version): number {
  return a.stamp - b.stamp || (idOf(a) < idOf(b) ? -1 : 1)
}
