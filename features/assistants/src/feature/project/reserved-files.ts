// The leases that stand against a commit, or against the paths that `myelin lease check` names.

import { setImmediate } from 'node:timers/promises'
import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { LeaseOutcome } from '../../assistant.ts'
import { type Lease, noProject } from '../../leases.ts'
import { fileMatcher } from '../../path-pattern.ts'
import { plainLine } from '../../plain-text.ts'
import { overlapWith } from '../leases/bounded-overlap.ts'
import { ProjectReader } from './project-reader.ts'
import { Workplace, type WorkplaceWish } from './workplace.ts'

/** A commit waits this long for the history of its repository. */
const checkingMs = 3000

export interface CheckingParts {
  readonly machine: string
  readonly clock: Clock
  /** The assistant that asks, whose own leases do not count. */
  readonly holder: AgentId | undefined
  leasesOf(project: string): Promise<LeaseOutcome>
}

/** `files` count from the top and are taken as they are. Throws `ASSISTANT_LEASE` for a wrong path. */
export async function leasesOn(
  wish: WorkplaceWish & { readonly paths: readonly string[]; readonly files: readonly string[] },
  { machine, clock, holder, leasesOf }: CheckingParts,
): Promise<Pick<LeaseOutcome, 'leases' | 'note'>> {
  const { paths, files } = wish
  using reader = new ProjectReader(machine, clock)
  // In a long history the key lacks its root commits, and the remote or the name decides.
  const workplace = await Workplace.open(reader, wish, checkingMs)
  const project = workplace.key || noProject
  const found = new Set<Lease>()
  const looks = new Map([[project, await leasesOf(project)]])
  const against = async (key: string) => {
    const look = looks.get(key) ?? (await leasesOf(key))
    looks.set(key, look)
    // A shared lease does not stop the commit of an assistant that may share it.
    return look.leases.filter((one) => !one.isShared && one.holder !== holder)
  }
  for (const path of paths) {
    const [target] = await workplace.targets(path)
    const overlaps = overlapWith(target.pattern)
    for (const lease of await against(target.project)) if (overlaps(lease.pattern)) found.add(lease)
    // Many paths against many leases take seconds, in which the agent has other things to do.
    await setImmediate()
  }
  const names = files.map(plainLine)
  for (const lease of await against(project)) {
    if (names.some(fileMatcher(lease.pattern))) found.add(lease)
    await setImmediate()
  }
  const note = looks.get(project)?.note
  return { leases: [...found], ...(note && { note }) }
}
