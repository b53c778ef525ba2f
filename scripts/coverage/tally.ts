// For each source, the lines that the tests in memory have run, and those that any test has.

import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { BundleMaps } from './bundle-maps.ts'
import type { CountedScript } from './counts.ts'
import { coveredLines, type LineStart, linesOfCode } from './covered-lines.ts'

export type Tests = 'memory' | 'all'

export interface Source extends Readonly<Record<Tests, Set<number>>> {
  readonly path: string
  readonly digest: string
  readonly starts: readonly LineStart[]
}

type Saved = Record<string, { readonly digest: string } & Record<Tests, readonly number[]>>

export class Tally {
  readonly sources: readonly Source[]
  readonly #byUrl: ReadonlyMap<string, Source>

  constructor(paths: readonly string[]) {
    this.sources = paths.map((path) => {
      const text = readFileSync(path, 'utf8')
      const digest = hash('sha256', text)
      return { path, digest, starts: linesOfCode(text), memory: new Set(), all: new Set() }
    })
    this.#byUrl = new Map(this.sources.map((one) => [pathToFileURL(one.path).href, one]))
  }

  /** A bundle runs in a process of its own, so it never counts as in memory. */
  add({ url, length, ranges }: CountedScript, tests: Tests, maps: BundleMaps): void {
    const loaded = this.#byUrl.get(url)
    if (loaded !== undefined) {
      for (const { line } of coveredLines(loaded.starts, ranges)) {
        loaded[tests].add(line)
        loaded.all.add(line)
      }
      return
    }
    for (const { source, line } of coveredLines(maps.linesOf(url, length), ranges))
      this.#byUrl.get(source)?.all.add(line)
  }

  save(file: string): void {
    const saved: Saved = {}
    for (const { path, digest, memory, all } of this.sources)
      saved[path] = { digest, memory: [...memory], all: [...all] }
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(`${file}.new`, JSON.stringify(saved))
    renameSync(`${file}.new`, file)
  }

  /** Returns the paths of the sources that have changed since. They begin with no line covered. */
  load(file: string): readonly string[] {
    const saved = JSON.parse(readFileSync(file, 'utf8')) as Saved
    const changed: string[] = []
    for (const { path, digest, memory, all } of this.sources) {
      const before = saved[path]
      if (before?.digest !== digest) {
        changed.push(path)
        continue
      }
      for (const line of before.memory) memory.add(line)
      for (const line of before.all) all.add(line)
    }
    return changed
  }
}

/** A map also leads to lone brackets, which do not count. */
export function coveredCount(source: Source, tests: Tests): number {
  return source.starts.filter(({ line }) => source[tests].has(line)).length
}
