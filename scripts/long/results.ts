// The results of units on this machine, by their keys. All checkouts share them, so a fresh clone of the same sources has
// nothing to repeat. Each unit has a small file, which is replaced in one step: an interrupted run loses only what was running.

import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { Unit } from './units.ts'

export interface Result {
  readonly key: string
  readonly hasPassed: boolean
  /** Abbreviated, with a `+` if the unit ran with changes to its inputs that this commit does not have. */
  readonly commit: string
  /** The rows of requirements.ts that a test file has proved. */
  readonly rows?: readonly string[]
}

/** For each unit, so that undoing a change or switching branches brings a result back. */
const keptMax = 20

export class Results {
  readonly #folder: string

  constructor(folder: string = process.env.MYELIN_RESULTS ?? defaultFolder()) {
    this.#folder = folder
  }

  /** The result for the inputs as they are. */
  of(unit: Unit): Result | undefined {
    return this.#read(unit).find(({ key }) => key === unit.key)
  }

  /** For whatever inputs. */
  lastPassOf(unit: Unit): Result | undefined {
    return this.#read(unit).find(({ hasPassed }) => hasPassed)
  }

  keep(unit: Unit, result: Omit<Result, 'key'>): void {
    const others = this.#read(unit).filter(({ key }) => key !== unit.key)
    const all = [{ ...result, key: unit.key }, ...others].slice(0, keptMax)
    const path = this.#pathOf(unit)
    mkdirSync(this.#folder, { recursive: true })
    writeFileSync(`${path}.${process.pid}`, JSON.stringify(all))
    renameSync(`${path}.${process.pid}`, path)
  }

  /** The newest first. A file that is missing or damaged only makes its unit run again. */
  #read(unit: Unit): readonly Result[] {
    try {
      const all: unknown = JSON.parse(readFileSync(this.#pathOf(unit), 'utf8'))
      return Array.isArray(all) ? all : []
    } catch {
      return []
    }
  }

  #pathOf({ name }: Unit): string {
    return join(this.#folder, `${hash('sha1', name)}.json`)
  }
}

function defaultFolder(): string {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'myelin', 'results')
}
