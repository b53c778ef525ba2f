// Carries over what the original home has required since the backup. It compares what each home
// requires in effect, because a saved configuration file overrides what a home remembers.

import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { describeError, isError } from '@myelin/base'
import { describeFault } from '@myelin/config'
import { HomeRequirements } from '../requirements/home-requirements.ts'
import {
  readRecord,
  recordPath,
  type Source,
  writeRecord,
} from '../requirements/settings-record.ts'
import type { SavedSetting } from './backup-format.ts'
import type { CarriedOver } from './later-changes.ts'
import { isAsStrict } from './requirement-order.ts'

/** With the original's file as its source, the saved copy of that file would withdraw a requirement. */
const source: Source = { kind: 'code', name: 'myelin restore' }
const restrictNoPeer: readonly string[] = ['audit.file', 'certificates.chainFile']

/** The content of a setting that names a file is its digest, or null if it cannot be read. */
type Required = ReadonlyMap<string, { readonly value: unknown; readonly content: unknown }>

export interface OriginalSettings {
  readonly required: Required | Error
  /** False for a home of an earlier version, in which a missing requirement says nothing. */
  readonly hasRecord: boolean
  /** The original's version of each saved file of settings. */
  readonly files: readonly { readonly path: string; readonly digest: string | null }[]
}

/** Never rejects. */
export async function readOriginalSettings(
  original: string,
  saved: readonly SavedSetting[],
): Promise<OriginalSettings> {
  const files = saved.map(async ({ besideHome }) => {
    const path = resolve(original, '..', besideHome ?? '')
    // Own certificates are renewed all the time, and trusted ones are requirements.
    const isCompared = besideHome !== undefined && !/\.(?:pem|crt)$/.test(besideHome)
    return { path, digest: isCompared ? await digestOf(path) : null }
  })
  return {
    required: await requiredBy(original).catch((error) => new Error(describeError(error))),
    hasRecord: existsSync(recordPath(original)),
    files: await Promise.all(files),
  }
}

/** `places` are those to which the saved files were put back. Never rejects. */
export async function carryOverSettings(
  home: string,
  later: OriginalSettings,
  locations: readonly (string | undefined)[],
): Promise<CarriedOver> {
  const doubts: string[] = []
  for (const [at, { path, digest }] of later.files.entries()) {
    const location = locations[at]
    if (location !== undefined && digest !== null && digest !== (await digestOf(location)))
      doubts.push(`${path} has changed since the backup; compare it with ${location}.`)
  }
  const count = await carryOverRequirements(home, later, doubts).catch((error) => {
    doubts.push(`The requirements of the original were not carried over: ${describeError(error)}.`)
    return 0
  })
  return { count, doubts, notes: [] }
}

async function carryOverRequirements(
  home: string,
  { required: later, hasRecord }: OriginalSettings,
  doubts: string[],
): Promise<number> {
  if (isError(later)) throw later
  const meets = (one: Required, other: Required, path: string): boolean =>
    isAsStrict(path, one.get(path)?.content, other.get(path)?.content)
  const before = await requiredBy(home)
  const paths = new Set([...later.keys(), ...(hasRecord ? before.keys() : [])])
  const unmet = [...paths].filter((path) => !meets(before, later, path))
  if (unmet.length === 0) return 0
  const record = await readRecord(home)
  const required = new Map(record.required)
  for (const [path, { value, content }] of later)
    if (unmet.includes(path) && (content !== null || !before.has(path)))
      required.set(path, { value, source })
  await writeRecord(home, { ...record, required })
  const after = await requiredBy(home)
  for (const path of unmet) {
    const there = `In the original, ${path} is ${describeValue(later.get(path))}`
    if (!meets(after, later, path))
      doubts.push(`${there}, and the restored settings differ; correct them if they allow more.`)
    else if (!meets(later, before, path))
      doubts.push(`${there}, which was carried over but may also allow more; check it.`)
  }
  return unmet.filter((path) => meets(after, later, path)).length
}

async function requiredBy(home: string): Promise<Required> {
  const all = await HomeRequirements.read(home)
  const [fault] = all.faults
  if (fault !== undefined) throw new Error(describeFault(fault))
  const entries = [...all.remembered, ...all.inheritedBy(new Map())]
    .filter(([path]) => !restrictNoPeer.includes(path))
    .map(async ([path, { value }]) => {
      const content = path.endsWith('File') ? await digestOf(String(value)) : value
      return [path, { value, content }] as const
    })
  return new Map(await Promise.all(entries))
}

function describeValue(one: ReturnType<Required['get']>): string {
  if (one === undefined) return 'not set'
  const text = JSON.stringify(one.value)
  if (one.content === null) return `${text} (unreadable)`
  return text.length > 200 ? 'changed' : text
}

function digestOf(path: string): Promise<string | null> {
  return readFile(path).then(
    (bytes) => hash('sha256', bytes),
    () => null,
  )
}
