// The leases of one assistant, by the paths that it writes. A lease that it holds is found again
// although the path is spelled otherwise, a file has been created since, or the key of the project
// has changed. A file of a submodule belongs to two projects, and is leased in both or in neither.

import { RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { LeaseOutcome } from '../../assistant.ts'
import { type Lease, leasePattern } from '../../leases.ts'
import { leasesToldMax } from '../../limits.ts'
import { foldCase } from '../../path-pattern.ts'
import { isSameProject } from '../../project-key.ts'
import type { LeaseCall, LeaseKey } from '../leases/lease-calls.ts'
import type { LeaseTarget, Workplace } from './workplace.ts'

export interface LeaseTargetsParts {
  readonly workplace: Workplace
  readonly holder: AgentId
  /** Those of all projects. */
  leases(): readonly Lease[]
  ask(call: LeaseCall): Promise<LeaseOutcome>
}

export class LeaseTargets {
  readonly #parts: LeaseTargetsParts
  /** What each text meant when it was leased last. */
  readonly #meant = new RecentMap<string, LeaseTarget>(leasesToldMax)

  constructor(parts: LeaseTargetsParts) {
    this.#parts = parts
  }

  /** `callFor` makes the call that takes a lease or hands it over. Throws `ASSISTANT_LEASE`. */
  async take(written: string, callFor: (key: LeaseKey) => LeaseCall): Promise<LeaseOutcome> {
    const { workplace, ask } = this.#parts
    await workplace.refresh()
    const [own, ...others] = await workplace.targets(written)
    await using taken = new AsyncDisposableStack()
    for (const target of others) {
      const isNew = this.#held(target) === undefined
      const outcome = await ask(callFor(this.#keyOf(target)))
      if (!outcome.isHeld) return outcome
      if (isNew) taken.defer(async () => void (await this.#release(target)))
    }
    const outcome = await ask(callFor(this.#keyOf(own)))
    if (!outcome.isHeld) return outcome
    taken.move()
    this.#meant.delete(written)
    this.#meant.take(written, () => own)
    return outcome
  }

  /** Also takes a pattern as the list of leases shows it. Throws `ASSISTANT_LEASE`. */
  async release(written: string): Promise<LeaseOutcome> {
    const { workplace } = this.#parts
    const listed = { project: await workplace.refresh(), pattern: leasePattern(written) }
    const target =
      this.#held(this.#meant.peek(written)) ??
      (/^\.(?:[\\/]|$)/.test(written) ? undefined : this.#held(listed)) ??
      (await workplace.targets(written))[0]
    const outcome = await this.#release(target)
    for (const { pattern } of outcome.released ?? [])
      for (const other of await workplace.targetsBeside(pattern)) await this.#release(other)
    return outcome
  }

  #release(target: LeaseTarget): Promise<LeaseOutcome> {
    return this.#parts.ask({ kind: 'release', lease: this.#keyOf(target) })
  }

  #keyOf(target: LeaseTarget): LeaseKey {
    const { project, pattern } = this.#held(target) ?? target
    return { project, pattern, holder: this.#parts.holder }
  }

  #held(target: LeaseTarget | undefined): LeaseTarget | undefined {
    if (target === undefined) return undefined
    const bare = barePattern(target.pattern)
    const isMeant = ({ holder, project, pattern }: Lease) =>
      holder === this.#parts.holder &&
      barePattern(pattern) === bare &&
      isSameProject(project, target.project)
    // Another owner can make up a lease for this holder, under a key that few others match.
    const isBelieved = ({ isForeign, project }: Lease) => !isForeign || project === target.project
    return this.#parts.leases().filter(isMeant).find(isBelieved)
  }
}

/** A folder stands for everything in it. */
function barePattern(pattern: string): string {
  return foldCase(pattern).replace(/(?:\/\*\*)+$/, '')
}
