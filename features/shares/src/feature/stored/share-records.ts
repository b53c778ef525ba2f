// Stored shares and forwards as files in the home, one for each (docs/reference/shares.md#stored-shares).
// What may hold a secret is encrypted with the passphrase of the home, if it has one.

import { join } from 'node:path'
import { describeError, type Random, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { canOthersChange } from '@myelin/command/surroundings'
import {
  encryptPlainSecret,
  isSealedSecret,
  openSecret,
  parseAgentId,
  sealSecret,
} from '@myelin/identity'
import type { Check } from '@myelin/wire'
import { inputError } from '../../errors.ts'
import { storeName } from '../../names.ts'
import type { SharesHost } from '../host.ts'
import { planSchemas } from '../plan-schemas.ts'
import { kindOfMethod, type Plan, type PlanTerms, targetOf } from '../share-plans.ts'

const secretFields = ['command', 'environment', 'url', 'headers']
const keyForm = new RegExp(`^${storeName}/(mcp|port|files|stage|forward)-([\\w.-]+)\\.json$`)

export interface ShareRecord {
  readonly version: 1
  readonly method: keyof PlanTerms
  /** Those of the plan, without its secrets. */
  readonly terms: Partial<PlanTerms['share-port'] & PlanTerms['share-forward']> & { name: string }
  /** What is shared, for people. */
  readonly target: string
  readonly isPaused: boolean
  readonly sealed?: ReturnType<typeof sealSecret>
}

/** A record, or why its file cannot be used. */
export type Found = ShareRecord | { readonly problem: string }

interface Place {
  readonly store: Store
  readonly path: string | undefined
  readonly passphrase?: string | undefined
}

/** `KIND/NAME`, or `forward/PORT`. */
export function titleOf({ method, terms }: Pick<ShareRecord, 'method' | 'terms'>): string {
  if (method === 'share-stage') return `stage/${terms.name}`
  return method === 'share-forward'
    ? `forward/${terms.port}`
    : `${kindOfMethod[method]}/${terms.name}`
}

export function recordOf(plan: Plan, { passphrase }: Place, random: Random): ShareRecord {
  const fields = Object.entries(plan.terms).filter(([name]) => name in planSchemas[plan.method])
  const { open = [], secret } = Object.groupBy(fields, ([name]) =>
    secretFields.includes(name) ? 'secret' : 'open',
  )
  const bytes = secret && utf8Encode(JSON.stringify(Object.fromEntries(secret)))
  const associatedData = utf8Encode(titleOf(plan))
  return {
    version: 1,
    method: plan.method,
    terms: Object.fromEntries(open) as ShareRecord['terms'],
    target: targetOf(plan),
    isPaused: false,
    ...(bytes && { sealed: sealSecret(bytes, { passphrase, random, associatedData }) }),
  }
}

/** Encrypts the secrets that were stored before the home got its passphrase. */
export async function encryptRecords(home: SharesHost['home'], random: Random): Promise<void> {
  const { passphrase } = home
  if (passphrase === undefined) return
  for (const [title, one] of await readRecords(home)) {
    if ('problem' in one) continue
    const associatedData = utf8Encode(title)
    const sealed = encryptPlainSecret(one.sealed, { passphrase, random, associatedData })
    if (sealed !== undefined) await writeRecord(home, { ...one, sealed })
  }
}

/** Throws if the secrets cannot be opened. */
export function planOf(record: ShareRecord, { passphrase }: Place): Plan {
  const associatedData = utf8Encode(titleOf(record))
  const opened = record.sealed && openSecret(record.sealed, { passphrase, associatedData })
  if (opened?.ok === false) throw inputError(`its secrets cannot be opened (${opened.fault})`)
  const terms = { ...record.terms, ...(opened && parse(opened.value)) }
  requireFields(record.method, terms, () => true)
  return { method: record.method, terms } as Plan
}

/** By their titles. */
export async function readRecords(place: Place): Promise<Map<string, Found>> {
  const all = new Map<string, Found>()
  for (const key of await place.store.list(`${storeName}/`)) {
    const title = keyForm.exec(key)?.slice(1).join('/')
    if (title === undefined) continue
    try {
      await requireOwn(place, key)
      const bytes = await place.store.get(key)
      if (bytes !== undefined) all.set(title, decode(bytes, title))
    } catch (error) {
      all.set(title, { problem: `cannot use ${key}: ${describeError(error)}` })
    }
  }
  return all
}

export async function writeRecord({ store }: Place, record: ShareRecord): Promise<void> {
  await store.put(keyOf(titleOf(record)), utf8Encode(`${JSON.stringify(record, null, 2)}\n`))
}

export async function deleteRecord({ store }: Place, title: string): Promise<void> {
  await store.delete(keyOf(title))
}

function keyOf(title: string): string {
  return `${storeName}/${title.replace('/', '-')}.json`
}

/** A record names a command to run, so no other user may have written it. */
async function requireOwn({ path }: Place, key: string): Promise<void> {
  if (path !== undefined && (await canOthersChange(join(path, key))))
    throw inputError('another user owns it or can change it; store the share again')
}

function decode(bytes: Uint8Array, title: string): ShareRecord {
  const record = parse(bytes) as ShareRecord
  if (record.version > 1) throw inputError('a later version of Myelin has written it')
  const { method, terms, sealed } = record
  const isWhole =
    Object.hasOwn(planSchemas, method) &&
    typeof record.target === 'string' &&
    typeof record.isPaused === 'boolean' &&
    (sealed === undefined || isSealedSecret(Object(sealed)))
  if (!isWhole) throw inputError('it is damaged')
  requireFields(method, Object(terms), (name) => !secretFields.includes(name))
  const peers = method === 'share-forward' ? [terms.peer] : (terms.peers ?? [])
  if (titleOf(record) !== title || !peers.every((id) => parseAgentId(id ?? '').ok))
    throw inputError('it is damaged')
  return record
}

function requireFields(
  method: keyof PlanTerms,
  terms: Readonly<Record<string, unknown>>,
  isChecked: (name: string) => boolean,
): void {
  for (const [name, check] of Object.entries<Check<unknown>>(planSchemas[method])) {
    const isFine = (terms[name] === undefined && check.isOptional) || check.accepts(terms[name])
    if (isChecked(name) && !isFine) throw inputError(`${name} must be ${check.expects}`)
  }
}

/** The error of the parser would quote the text. */
function parse(bytes: Uint8Array): object {
  try {
    return Object(JSON.parse(utf8Decode(bytes) ?? ''))
  } catch {
    throw inputError('it is damaged')
  }
}
