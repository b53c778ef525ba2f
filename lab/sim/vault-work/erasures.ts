// Cleans copies, and checks what `conflicts` lists before that, and that what an owner has erased stays so.

import type { Checking } from './checking.ts'
import { describe, idOf, isNamedAt, isReset, isWithdrawn, type Version } from './ledger.ts'
import { allKeys, carrier } from './steps.ts'
import type { Member } from './team.ts'
import { entryAt } from './views.ts'

export class Erasures {
  readonly #parts: Checking

  constructor(parts: Checking) {
    this.#parts = parts
  }

  async clean(member: Member, ageMs: number): Promise<void> {
    const { ledger, must, count } = this.#parts
    const { vault, at, agent } = member
    if (at === carrier) return void (await vault.clean(ageMs))
    const isOwner = vault.owners().includes(agent) && vault.lack !== 'key'
    noteConflicts(this.#parts, member)
    const before = ledger.readableAt(member)
    const replaced = isOwner && ageMs === 0 ? this.#replacedAt(member) : []
    const wasNamed = new Set(ledger.versions.filter((one) => isNamedAt(member, one)))
    await vault.clean(ageMs)
    const after = ledger.readableAt(member)
    for (const one of before) {
      if (after.has(one)) continue
      one.cleanedBy.add(at)
      count('valuesCleaned')
      // A sum or a deletion can lose its value and stay.
      const isSecret = one.kind === 'set' || one.kind === 'append'
      if (isOwner && isSecret && !wasNamed.has(one)) one.erasedBy.add(at)
    }
    for (const one of ledger.versions)
      if (isNamedAt(member, one) && !wasNamed.has(one)) {
        one.erasedBy.add(at)
        count(one.kind === 'delete' ? 'deletionsErased' : 'changesErased')
      }
    for (const one of replaced)
      must(!after.has(one), `an owner keeps a replaced value: ${describe(one)}`)
    for (const one of after)
      must(
        !this.#knowsErased(member, one),
        `an erased value stays in a store: ${describe(one)} at ${at}`,
      )
  }

  /** No copy that has a checkpoint shows what it has erased, or writes that again. */
  requireHidden(): void {
    const { ledger, team, must } = this.#parts
    must(
      ledger.revived.length === 0,
      `an erased change is written again: ${ledger.revived.map(describe)}`,
    )
    const erased = ledger.versions.filter((one) => one.erasedBy.size > 0 && one.value !== undefined)
    for (const member of team.members)
      for (const one of member.at === carrier ? [] : erased) {
        if (!this.#knowsErased(member, one)) continue
        // Its writer has written it again before it had the checkpoint.
        const isOther = (other: Version) =>
          other.value === one.value && !this.#knowsErased(member, other)
        if (ledger.of(one.key).some(isOther)) continue
        const { value, updates = [] } = entryAt(member, one.key) ?? {}
        const isShown = one.kind !== 'add' && [value, ...updates].includes(one.value)
        must(!isShown, `an erased value shows: ${describe(one)} at ${member.at}`)
      }
  }

  /**
   * Whether some members have taken the checkpoint of an owner before they received its removal, and the others
   * refuse it. Their copies can stay different, which is an open fault of the product.
   */
  isDisputed(members: readonly Member[]): boolean {
    const { ledger } = this.#parts
    const isInDoubt = ({ erasedBy }: Version) => [...erasedBy].some((at) => ledger.mayBeRemoved(at))
    const lists = members.map(({ vault }) =>
      vault.replica.gaps.signed.map(({ number }) => number).join(),
    )
    return new Set(lists).size > 1 && ledger.versions.some(isInDoubt)
  }

  /** Call this when all members have met and cleaned. */
  requireGone(members: readonly Member[]): void {
    const { ledger, must } = this.#parts
    // The members refuse the checkpoint of an owner whose removal they know.
    const stays = (at: number) => !ledger.mayBeRemoved(at)
    for (const member of members)
      for (const one of ledger.readableAt(member))
        must(
          one.value === undefined || one.kind === 'add' || ![...one.erasedBy].some(stays),
          `an erased value is left: ${describe(one)} at ${member.at}`,
        )
  }

  #knowsErased(member: Member, version: Version): boolean {
    const isKnown = version.erasedBy.has(member.at) || isNamedAt(member, version)
    return isKnown && version.value !== undefined && !member.vault.replica.checkpoints.isPending
  }

  /** The values that the writer of the shown one has replaced knowingly. */
  #replacedAt(member: Member): readonly Version[] {
    const { ledger, team } = this.#parts
    if (team.skewsMs.some((ms) => ms !== 0) || member.vault.lack !== undefined) return []
    return allKeys.flatMap((key) => {
      const shown = entryAt(member, key)?.value
      const winner = ledger.of(key).find((one) => one.kind === 'set' && one.value === shown)
      const isPlain = winner !== undefined && winner.stamp / 1024 <= team.wallMs
      return ledger
        .of(key)
        .filter(
          (one) =>
            isPlain && one.kind === 'set' && one.stamp < winner.stamp && winner.had.has(idOf(one)),
        )
    })
  }
}

/** Records what `conflicts` lists, and checks the reasons. */
export function noteConflicts(
  { ledger, must, count }: Checking,
  member: Member,
): readonly Version[] {
  const conflicts = member.vault.conflicts()
  const listed = conflicts.map(({ key, place: position }) => ledger.find(member, key, position))
  const dropped = listed.filter((_, i) => conflicts[i]?.reason === 'revoked')
  for (const [i, { reason }] of conflicts.entries()) {
    const one = listed[i]
    if (one === undefined) continue
    if (!one.listed.has(reason)) count(reason)
    one.listed.add(reason)
    if (reason === 'revoked') {
      must(
        ledger.mayBeDropped(one),
        `a write is dropped without a restriction: ${describe(one)} at ${member.at}`,
      )
      continue
    }
    const rivals = ledger
      .of(one.key)
      .filter(
        (other) =>
          isReset(other) &&
          other.stamp >= one.stamp &&
          other !== one &&
          ledger.had(member.at).has(idOf(other)),
      )
    const isSure = (other: Version) =>
      !ledger.mayBeDropped(other) && !isWithdrawn(member, other) && !isNamedAt(member, other)
    const newest = Math.max(0, ...rivals.filter(isSure).map(({ stamp }) => stamp))
    const isConcurrent = rivals.some((other) => other.stamp >= newest && !other.had.has(idOf(one)))
    must(isConcurrent, `conflicts lists what its winner had seen: ${describe(one)} at ${member.at}`)
  }
  return dropped.filter((one) => one !== undefined)
}
