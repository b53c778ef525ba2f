// Reads the files that Node writes into the folder NODE_V8_COVERAGE, one for each process and thread. Together they would take
// gigabytes, so each is deleted when it has been read.

import { hash } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { CountedRange } from './covered-lines.ts'

export interface CountedScript {
  readonly url: string
  /** In characters. */
  readonly length: number
  readonly ranges: readonly CountedRange[]
}

interface ScriptCoverage {
  readonly url: string
  readonly functions: readonly {
    readonly isBlockCoverage: boolean
    readonly ranges: readonly CountedRange[]
  }[]
}

export class Counts {
  readonly #folder: string
  /** Most modules are only loaded, and have the same counts in every process. */
  readonly #seen = new Set<string>()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** A file that has changed since `beforeMs` is left for later, as its process may be writing. */
  *take(beforeMs: number = Infinity): Generator<CountedScript> {
    for (const name of readdirSync(this.#folder)) {
      const path = join(this.#folder, name)
      if (statSync(path).mtimeMs >= beforeMs) continue
      const text = readFileSync(path, 'utf8')
      rmSync(path)
      yield* this.#scriptsIn(text)
    }
  }

  /** Parses neither Node's own modules nor the last script of a process that was killed while it wrote. */
  *#scriptsIn(text: string): Generator<CountedScript> {
    const scripts = /"url":"file:[^"]*","functions":\[\{.*?"isBlockCoverage":\w+\}\]/g
    for (const [fields] of text.matchAll(scripts)) {
      const digest = hash('sha256', fields, 'base64')
      if (this.#seen.has(digest)) continue
      this.#seen.add(digest)
      const { url, functions } = JSON.parse(`{${fields}}`) as ScriptCoverage
      // Without counts for its blocks, as in cached code, it is unknown which lines of a function ran.
      const ranges = functions.flatMap((one) =>
        one.isBlockCoverage ? one.ranges : one.ranges.map((range) => ({ ...range, count: 0 })),
      )
      yield { url, length: ranges[0]?.endOffset ?? 0, ranges }
    }
  }
}
