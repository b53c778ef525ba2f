// Leads from the files of a bundle back to the lines of their sources. Tests copy, install and delete bundles, so the maps have a
// folder of their own, where the name and the length of a file find them. The bundles stay as they are without coverage.

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { SourceMap, type SourceMapPayload } from 'node:module'
import { basename, join } from 'node:path'
import type { LineStart } from './covered-lines.ts'

export interface MappedFile {
  /** Its sources are file URLs. */
  readonly map: SourceMapPayload
  /** The code that the map describes. */
  readonly mapped: string
  /** The code that runs. It may have changed within lines. */
  readonly code: string
}

export interface BundledLine extends LineStart {
  readonly source: string
}

export class BundleMaps {
  readonly #folder: string
  readonly #lines = new Map<string, readonly BundledLine[]>()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Those of the measurement that this process is part of, if any. */
  static ofEnvironment(): BundleMaps | undefined {
    const folder = process.env.COVERAGE_MAPS
    return folder ? new BundleMaps(folder) : undefined
  }

  keep(name: string, file: MappedFile): void {
    const path = this.#pathOf(name, file.code.length)
    // Several tests may build the same file while it is read.
    writeFileSync(`${path}.${process.pid}`, JSON.stringify(file))
    renameSync(`${path}.${process.pid}`, path)
  }

  /** In the order of their offsets. A line that the bundler has dropped or not mapped is not among them. */
  linesOf(name: string, length: number): readonly BundledLine[] {
    const path = this.#pathOf(name, length)
    const file = this.#lines.has(path) ? undefined : readMapped(path)
    if (file !== undefined) this.#lines.set(path, bundledLines(file))
    return this.#lines.get(path) ?? []
  }

  #pathOf(name: string, length: number): string {
    return join(this.#folder, `${basename(name)}.${length}.json`)
  }
}

function readMapped(path: string): MappedFile | undefined {
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined
}

/** As in a source, the leftmost token stands for its line. */
function bundledLines({ map, mapped, code }: MappedFile): readonly BundledLine[] {
  const sourceMap = new SourceMap(map)
  const [mappedRows, rows] = [mapped.split('\n'), code.split('\n')]
  const leftmost = new Map<string, BundledLine & { column: number; isIntact: boolean }>()
  let rowOffset = 0
  for (const [row, text] of rows.entries()) {
    const mappedText = mappedRows[row] ?? ''
    for (const { index } of mappedText.matchAll(/\w+|\S/g)) {
      const entry = sourceMap.findEntry(row, index)
      if (!('originalSource' in entry)) continue
      // Without an entry of its own, a token gets the one before it.
      if (entry.generatedLine !== row || entry.generatedColumn !== index) continue
      const { originalSource: source, originalLine, originalColumn: column } = entry
      const key = `${originalLine} ${source}`
      if (column >= (leftmost.get(key)?.column ?? Infinity)) continue
      const isIntact = text.startsWith(mappedText.slice(0, index))
      const offset = rowOffset + index
      leftmost.set(key, { source, line: originalLine + 1, column, offset, isIntact })
    }
    rowOffset += text.length + 1
  }
  return [...leftmost.values()].filter((one) => one.isIntact).sort((a, b) => a.offset - b.offset)
}
