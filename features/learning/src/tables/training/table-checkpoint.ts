// What the coordinator of a training on tables keeps after each round. The file has a checksum, since a changed
// digit would give a wrong model without any error.

import type { Store } from '@myelin/base'
import { demand } from '../../errors.ts'
import type { Setup } from '../questions.ts'
import type { TableRound } from '../table-report.ts'
import type { Candidate, FitPlan } from './fit.ts'
import { digestOf, encodeJson, fieldsIn } from './protocol.ts'

export interface Checkpoint {
  readonly setup: Setup
  readonly fit: FitPlan
  readonly candidates: readonly Candidate[]
  /** The name of each site by its agent. */
  sites: Readonly<Record<string, string>>
  /** The mark of each site's rows, by its agent. */
  readonly marks: Record<string, string>
  readonly rounds: TableRound[]
  readonly notes: string[]
}

const path = 'table.checkpoint'
const version = 1

export function saveCheckpoint(store: Store, state: Checkpoint): Promise<void> {
  return store.put(path, encodeJson({ version, sha256: digestOf(encodeJson(state)), state }))
}

export async function loadCheckpoint(store: Store): Promise<Checkpoint | undefined> {
  const bytes = await store.get(path)
  if (bytes === undefined) return undefined
  const { version: found, sha256, state = {} } = fieldsIn(bytes)
  demand(
    found === version && sha256 === digestOf(encodeJson(state)),
    'LEARNING_OPTION_INVALID',
    `${path} is damaged, or of a newer version of Myelin`,
  )
  return state as Checkpoint
}
