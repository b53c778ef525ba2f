// The jobs of a keeper that a caller lists or searches, the newest first.

import type { AgentId } from '@myelin/identity'
import { isEnd, type JobFilter } from '../backend.ts'
import { fitsState, type JobSearch, nameTest } from '../job-names.ts'
import { versionOf } from '../job-versions.ts'
import { type Caller, findFor, maySee } from './caller.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobStates } from './job-states.ts'

export function listedJobs(
  states: JobStates,
  caller: Caller,
  filter: JobFilter,
): readonly JobEntry[] {
  const { queue, state } = filter
  const { rows } = states
  const owners = new Map<string, AgentId | undefined>()
  for (const name of queue === undefined ? rows.tallies.names : [queue]) {
    const reach = caller.reach(name)
    if (reach !== 'none') owners.set(name, reach === 'own' ? caller.agent : undefined)
  }
  const beforeSeq = beforeSeqOf(states, caller, filter)
  const isNamed = rows.tallies.isComplete || queue !== undefined || (state && !isEnd(state))
  return isNamed
    ? rows.list(filter, beforeSeq, owners)
    : rows.scan(filter, beforeSeq, (job) => maySee(caller, job))
}

export function searchedJobs(
  states: JobStates,
  caller: Caller,
  query: JobSearch,
): readonly JobEntry[] {
  const { rows } = states
  const hasName = nameTest(query)
  const fits = (job: JobEntry): boolean =>
    fitsState(query, { ...job, version: versionOf(job) }) &&
    hasName({ ...rows.names.of(job.seq), id: job.id, queue: job.queue })
  const jobs = rows.names
    .candidates(query, beforeSeqOf(states, caller, query))
    .filter((job) => maySee(caller, job))
    .map(({ seq }) => rows.at(seq))
  return jobs.filter(fits).take(query.limit).toArray()
}

function beforeSeqOf(states: JobStates, caller: Caller, { before }: JobFilter): number {
  return before === undefined ? Number.MAX_SAFE_INTEGER : findFor(states, caller, before).seq
}
