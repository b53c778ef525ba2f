// The trainings that the dashboard of an agent shows: that of its own home, and those whose folders its owner has named
// since it started. Their records are only read, so a training is not disturbed.

import { createHash } from 'node:crypto'
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { readRecord, recordName, type TrainingRecord } from '../learn/training-record.ts'
import { progressFile } from '../names.ts'

const foldersMax = 32

export interface ShownTraining {
  /** Its part of an address. The same folder has the same one after a restart. */
  readonly id: string
  readonly folder: string
  /** Whether it is one of `myelin learn start`. */
  readonly isLasting: boolean
  /** Rejects with `CLI_HOME` if the record is damaged. */
  read(): Promise<TrainingRecord>
}

export interface RunningTraining {
  readonly shown: ShownTrainings
}

export class ShownTrainings {
  readonly #home: string | undefined
  #folders: readonly string[] = []

  constructor(home: string | undefined) {
    this.#home = home !== undefined && existsSync(home) ? realpathSync(home) : home
  }

  /** Returns undefined if the folder has no training. */
  add(given: string): ShownTraining | undefined {
    const found = existsSync(given) ? trainingIn(realpathSync(given)) : undefined
    if (found === undefined) return undefined
    const others = this.#folders.filter((one) => one !== found.folder)
    this.#folders = [...others, found.folder].slice(-foldersMax)
    return found
  }

  list(): readonly ShownTraining[] {
    const folders = new Set([...(this.#home === undefined ? [] : [this.#home]), ...this.#folders])
    return [...folders].flatMap((folder) => trainingIn(folder) ?? [])
  }
}

function trainingIn(folder: string): ShownTraining | undefined {
  const names = [recordName, progressFile].filter((name) => existsSync(join(folder, name)))
  if (names.length === 0) return undefined
  const id = createHash('sha256').update(folder).digest('hex').slice(0, 12)
  // An agent can coordinate one training, and work for another one later.
  const read = async () =>
    (await Promise.all(names.map((name) => readRecord(folder, name)))).reduce((one, other) =>
      other.updatedMs > one.updatedMs ? other : one,
    )
  return { id, folder, read, isLasting: names.includes(recordName) }
}
