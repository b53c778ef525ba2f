// What the coordinator of a training on tables keeps after each round, and at the end. The checkpoint has a checksum, since a changed
// digit would give a wrong model without any error.

import type { Store } from '@myelin/base'
import { demand } from '../../errors.ts'
import type { Setup } from '../questions.ts'
import type { TableModel } from '../table-model.ts'
import type { TableReport, TableRound } from '../table-report.ts'
import { tableModelFromFile, tableModelToFile } from '../use/model-file.ts'
import { reportFromFile } from '../use/report-file.ts'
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

export interface TableOutcome {
  readonly model: TableModel
  readonly report: TableReport
}

const path = 'table.checkpoint'
const modelPath = 'model.safetensors'
const reportPath = 'report.json'
const version = 1

/** The keys of the checkpoint and of the outcome in a store. */
export const tableKeys: readonly string[] = [path, modelPath, reportPath]

export async function saveOutcome(store: Store, { model, report }: TableOutcome): Promise<void> {
  await store.put(modelPath, tableModelToFile(model))
  await store.put(reportPath, encodeJson(report))
}

/** Undefined unless the training has ended. */
export async function loadOutcome(store: Store): Promise<TableOutcome | undefined> {
  const [file, text] = [await store.get(modelPath), await store.get(reportPath)]
  if (file === undefined || text === undefined) return undefined
  const [model, report] = [tableModelFromFile(file), reportFromFile(text)]
  return model.ok && report !== undefined ? { model: model.value, report } : undefined
}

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
