// How long each test file takes, so that the longest begin first and short ones share a process. The times only guide the
// order: a file that is missing here still runs. `--record` renews those of the files that ran.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Part } from './batch.ts'
import { isApart } from './tiers.ts'

/** In seconds: the file without its slow tests, and these. */
type Seconds = readonly [quick: number, slow?: number]

const path = join(import.meta.dirname, 'times.json')
const recorded: Record<string, Seconds> = JSON.parse(readFileSync(path, 'utf8'))
/** A file in memory that takes less is not listed. */
const listedSecondsMin = 0.3
const unlistedSeconds = { apart: 3, inMemory: 0.1 } as const

export function expectedMs(file: string, part: Part): number {
  const unlisted = isApart(file) ? unlistedSeconds.apart : unlistedSeconds.inMemory
  const [quick, slow = 0] = recorded[file] ?? [unlisted]
  return 1000 * { all: quick + slow, quick }[part]
}

export interface FileTime {
  readonly part: Part
  readonly ms: number
  /** The share of its slow tests. */
  readonly slowMs: number
}

export function recordTimes(times: ReadonlyMap<string, FileTime>): void {
  const seconds = (ms: number): number => Math.round(ms / 100) / 10
  const all = { ...recorded }
  for (const [file, { part, ms, slowMs }] of times) {
    const quick = seconds(ms - slowMs)
    const slow = part === 'quick' ? (all[file]?.[1] ?? 0) : seconds(slowMs)
    all[file] = slow > 0 ? [quick, slow] : [quick]
  }
  const lines = Object.entries(all)
    .filter(([file]) => existsSync(file))
    .filter(([file, [quick, slow = 0]]) => isApart(file) || quick + slow >= listedSecondsMin)
    .map(([file, both]) => `  "${file}": [${both.join(', ')}]`)
  writeFileSync(path, `{\n${lines.sort().join(',\n')}\n}\n`)
}
