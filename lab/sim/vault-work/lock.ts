// The lock of a cluster, which hands on the version of its last holder. Each holder adds a step to a plan.

import { setImmediate } from 'node:timers/promises'
import type { Checking } from './checking.ts'
import { isWithdrawn } from './ledger.ts'
import { carrier, lockedKey } from './steps.ts'
import type { Member } from './team.ts'

export class Lock {
  readonly #parts: Checking
  #version: string | undefined
  #plan = ''
  #steps = 0

  constructor(parts: Checking) {
    this.#parts = parts
  }

  /** A holder that cannot get the version from the members in its reach gives up. */
  async step(member: Member): Promise<void> {
    const { must, count } = this.#parts
    const { vault, at } = member
    const version = this.#version
    if (at === carrier) return
    if (version !== undefined) {
      const giveUp = new AbortController()
      const had = vault.has(version)
      const syncing = vault.sync({ version, signal: giveUp.signal }).then(
        () => true,
        () => false,
      )
      await setImmediate()
      giveUp.abort()
      if (!(await syncing)) return count('locksGivenUp')
      must(vault.has(version), 'sync has resolved without the version')
      if (!had) count('locksAwaited')
    }
    const plan = vault.get<string>(lockedKey) ?? ''
    if (!this.#mayBeUndone())
      must(
        plan === this.#plan,
        `a step under the lock is lost: ${at} reads "${plan}", not "${this.#plan}"`,
      )
    this.#steps += 1
    const next = `${plan}s${this.#steps}`
    await vault.set(lockedKey, next, { lock: { assertHeld: () => {} } })
    this.#plan = next
    this.#version = vault.version()
    count('lockedSteps')
  }

  /** The holder loses the lock right after its call. */
  async lose({ vault, at, agent }: Member): Promise<void> {
    const { must, count, ledger } = this.#parts
    if (at === carrier || !vault.may(agent, 'write', lockedKey)) return
    let isHeld = true
    const assertHeld = () => {
      if (!isHeld) throw new Error('the lock is lost')
    }
    const writing = vault.set(lockedKey, 'stale', { lock: { assertHeld } })
    isHeld = false
    const isRefused = await writing.then(
      () => false,
      () => true,
    )
    const isStored = ledger.of(lockedKey).some(({ value }) => value === 'stale')
    must(isRefused && !isStored, 'a write with a lost lock is stored')
    count('lostLocks')
  }

  /** A change of rights can drop a step, and a clock that goes back writes an old one again. */
  #mayBeUndone(): boolean {
    const { ledger, team } = this.#parts
    return ledger
      .of(lockedKey)
      .some((one) => ledger.mayBeDropped(one) || isWithdrawn(team.at(one.by) as Member, one))
  }
}
