// Turns a tier and the words of the command line into batches of test files.

import { existsSync } from 'node:fs'
import { relative } from 'node:path'
import type { Batch, Part } from './batch.ts'
import { buildsFor } from './steps.ts'
import {
  featurePaths,
  hasSlowTests,
  isApart,
  isEndToEnd,
  isInGate,
  isInLab,
  isQuick,
  lab,
  solitary,
  testFiles,
} from './tiers.ts'
import { expectedMs } from './times.ts'

/** `gate` is the part of `full` that `.ci/run` runs after `quick`. */
export type Tier = 'quick' | 'gate' | 'full' | 'lab'

export interface Choice {
  /** Packages, features and files. Without any, the whole tier runs. */
  readonly words: readonly string[]
  readonly workers: number
  readonly isMemoryOnly?: boolean
}

export interface Plan {
  readonly batches: readonly Batch[]
  /** Files that the words name, and for which the quick tier has no time. */
  readonly leftOut: readonly string[]
}

/** A mistake in the command line. */
export class UsageError extends Error {}

/** Of all workers together, for `npm test -- WORD`. */
const wordMsMax = 38_000
const batchMs = { least: 5_000, most: 40_000 } as const
/** With fewer, one worker would be left with the last of them for long. */
const batchesPerWorker = 5
const sharingMsMax = 5_000
const processStartMs = 1_000

export function planTests(tier: Tier, { words, workers, isMemoryOnly }: Choice): Plan {
  const named = words.filter((word) => word.endsWith('.ts')).map(namedFile)
  const topics = words.filter((word) => !word.endsWith('.ts'))
  const ofTier = testFiles().filter((file) => isInLab(file) === (tier === 'lab'))
  const matching = new Set(
    words.length === 0 ? ofTier : topics.flatMap((word) => filesOf(word, ofTier)),
  )
  for (const file of named) matching.delete(file)
  if (isMemoryOnly) for (const file of matching) if (isApart(file)) matching.delete(file)
  const parts = new Map<string, Part>(named.map((file) => [file, 'all']))
  for (const file of matching) {
    if (tier === 'full' || tier === 'lab') parts.set(file, 'all')
    else if (tier === 'gate' && isInGate(file)) parts.set(file, 'all')
    else if (tier === 'quick' && isQuick(file)) parts.set(file, 'quick')
  }
  if (tier !== 'quick' || topics.length === 0)
    return { batches: batchesOf(parts, tier, workers), leftOut: [] }
  cutDown(parts)
  fillUp(parts, matching)
  const leftOut = [...matching].filter((file) => parts.get(file) !== 'all')
  return {
    batches: batchesOf(parts, tier, workers),
    leftOut: leftOut.filter((file) => !parts.has(file) || hasSlowTests(file)),
  }
}

/** These files whole, from any tier. */
export function planFiles(files: readonly string[], workers: number): readonly Batch[] {
  return batchesOf(new Map(files.map((file) => [file, 'all'])), 'full', workers)
}

export function expectedMsOf({ files, part }: Batch): number {
  return files.reduce((sum, file) => sum + expectedMs(file, part), processStartMs)
}

function namedFile(word: string): string {
  if (!existsSync(word)) throw new UsageError(`there is no file ${word}`)
  return relative('.', word).replaceAll('\\', '/')
}

/** The files of a feature, of a group of the lab, and those with a folder or word of the name that begins so. */
function filesOf(word: string, files: readonly string[]): readonly string[] {
  const spaced = (text: string): string =>
    ` ${text
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, ' ')
      .trim()}`
  const found = files.filter(
    (file) =>
      spaced(file).includes(spaced(word)) ||
      featurePaths[word] === file ||
      lab[word]?.includes(file),
  )
  if (found.length > 0) return found
  const elsewhere = testFiles().find((file) => spaced(file).includes(spaced(word)))
  const command = elsewhere && (isInLab(elsewhere) ? 'test:lab' : 'test:full')
  throw new UsageError(
    command
      ? `the tests of "${word}" are in another tier: npm run ${command} -- ${word}`
      : `no test file has "${word}" in its path: name a package, a feature or a file`,
  )
}

/** Of a word with too many quick tests, the longest files go. The paths of the features stay, and so do files that were named. */
function cutDown(parts: Map<string, Part>): void {
  const paths = new Set(Object.values(featurePaths))
  const longestFirst = [...parts]
    .filter(([file, part]) => part === 'quick' && !paths.has(file))
    .map(([file]) => file)
    .sort((one, other) => expectedMs(other, 'quick') - expectedMs(one, 'quick'))
  for (const file of longestFirst) if (totalMs(parts) > wordMsMax) parts.delete(file)
}

function totalMs(parts: ReadonlyMap<string, Part>): number {
  return [...parts].reduce((ms, [file, part]) => ms + expectedMs(file, part), 0)
}

/** A word gets more than its quick tests while there is time: the rest of its files, the shortest first. */
function fillUp(parts: Map<string, Part>, files: ReadonlySet<string>): void {
  const moreMs = (file: string): number =>
    expectedMs(file, 'all') + (parts.has(file) ? -expectedMs(file, 'quick') : processStartMs)
  let leftMs = wordMsMax - totalMs(parts)
  for (const file of [...files].sort((one, other) => moreMs(one) - moreMs(other))) {
    const ms = moreMs(file)
    // One worker has to get through it.
    if (ms > 0 && (ms > leftMs || expectedMs(file, 'all') > wordMsMax / 2)) continue
    leftMs -= ms
    parts.set(file, 'all')
  }
}

/**
 * Files share a process with their neighbours, since loading their modules takes longer than most of them. Those with sockets do
 * so only in the quick tier, and only if they are short. They never share one with tests in memory, whose late errors their
 * second try would hide.
 */
function batchesOf(
  parts: ReadonlyMap<string, Part>,
  tier: Tier,
  workers: number,
): readonly Batch[] {
  const isAlone = (file: string, part: Part): boolean =>
    isInLab(file) ||
    solitary.includes(file) ||
    buildsFor(file).some((build) => build !== 'command') ||
    (isApart(file) && (tier !== 'quick' || !isQuick(file) || expectedMs(file, part) > sharingMsMax))
  const allMs = totalMs(parts)
  const shareMs = Math.max(
    batchMs.least,
    Math.min(batchMs.most, allMs / workers / batchesPerWorker),
  )
  const batches: Batch[] = []
  const filling = new Map<string, Batch & { readonly files: string[] }>()
  for (const [file, part] of [...parts].sort()) {
    const kind = `${part} ${isEndToEnd(file)}`
    const open = isAlone(file, part) ? undefined : filling.get(kind)
    if (open !== undefined && expectedMsOf(open) + expectedMs(file, part) <= shareMs) {
      open.files.push(file)
      continue
    }
    const batch = { files: [file], part, isLong: isInLab(file) }
    batches.push(batch)
    if (!isAlone(file, part)) filling.set(kind, batch)
  }
  return batches.map((batch) => ({
    ...batch,
    longestMs: Math.max(...batch.files.map((file) => expectedMs(file, batch.part))),
  }))
}
