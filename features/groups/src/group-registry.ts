// The one record that belongs to no group: which groups there are, the invitations, and the keys
// with which others may add this agent. Damaged entries are left out, and the record as it was is
// set aside.

import { hexDecode, utf8Decode, utf8Encode } from '@myelin/base'
import { parseAgentId } from '@myelin/identity'
import { GroupError } from './errors.ts'
import { agentSuites } from './group-shelf.ts'
import type { InvitationRecords } from './joining/invitation-book.ts'
import type { KeysRecord } from './joining/open-keys.ts'
import type { GroupParts, GroupStore } from './ports.ts'
import { asidePrefix } from './storage/group-records.ts'

export interface Registry extends InvitationRecords {
  readonly groups: readonly (readonly [id: string, suite: number])[]
  readonly keys: readonly KeysRecord[]
}

type RegistryParts = Pick<GroupParts, 'store' | 'logger' | 'clock'>
type Fields = Readonly<Record<string, unknown>>

export const registryKey = 'book'
/** Of all records. A list without one has format 1. */
const format = 2

const isSound: { readonly [List in keyof Registry]: (entry: Fields) => boolean } = {
  groups: (entry) => Array.isArray(entry) && isGroupId(entry[0]),
  invited: (entry) => Array.isArray(entry) && areTexts(entry[0]) && Number.isFinite(entry[1]),
  invitations: ({ group, from, name, text, suite, members, expiresMs }) =>
    isOffer(group, from, suite) &&
    areTexts(name, text) &&
    [members, expiresMs].every(Number.isFinite),
  keys: ({ group, inviter, suite, keyPackage, init, leaf, welcomes = [] }) =>
    isOffer(group, inviter, suite) &&
    [keyPackage, init, leaf].every(isHex) &&
    Array.isArray(welcomes),
}

/** Converts the records of an earlier format. Throws `GROUP_STATE` for a later one. */
export async function readRegistry(parts: RegistryParts): Promise<Registry> {
  const { store, logger } = parts
  const bytes = new Map(await store.read(registryKey)).get(registryKey)
  const stored = await migrated(parse(bytes), parts)
  let isDamaged = false
  const listOf = <List extends keyof Registry>(name: List): Registry[List] => {
    const list: unknown = stored[name]
    const sound = Array.isArray(list) ? list.filter((entry) => entry && isSound[name](entry)) : []
    isDamaged ||= !Array.isArray(list) || sound.length < list.length
    return sound
  }
  const registry = {
    groups: listOf('groups'),
    keys: listOf('keys'),
    invitations: listOf('invitations'),
    invited: listOf('invited'),
  }
  if (!isDamaged) return registry
  // The groups themselves say that they exist. Their suite is read from their state.
  const groups = (await store.read('')).flatMap(([name]) => {
    const [id = '', record] = name.split('/')
    return isGroupId(id) && record === 'epochs' ? [[id, 0] as const] : []
  })
  if (bytes !== undefined) {
    logger.log('warn', 'group-record-set-aside', { record: registryKey })
    await store.write(new Map([[`${asidePrefix}${registryKey}`, bytes]]))
  }
  return { ...registry, groups }
}

export async function writeRegistry(store: GroupStore, registry: Registry): Promise<void> {
  await store.write(new Map([[registryKey, encode(registry)]]))
}

async function migrated(stored: Fields, { store, clock }: RegistryParts): Promise<Fields> {
  if (stored.format === format) return stored
  if (Number(stored.format) > format) {
    const message = `the groups have format ${stored.format}, which a newer Myelin has written; upgrade Myelin`
    throw new GroupError('GROUP_STATE', message)
  }
  const records = await store.read('')
  if (records.length === 0) return stored
  const { listToFormat2, recordsToFormat2 } = await import('./migrations/records.ts')
  const nowMs = Math.floor(clock.wallMs())
  const list = listToFormat2(stored, nowMs) as Fields
  const changes = recordsToFormat2(records, nowMs)
  // A damaged list is set aside as it is.
  await store.write(Array.isArray(list.groups) ? changes.set(registryKey, encode(list)) : changes)
  return list
}

function encode(list: object): Uint8Array {
  return utf8Encode(JSON.stringify({ ...list, format }))
}

function parse(bytes: Uint8Array | undefined): Fields {
  try {
    return JSON.parse((bytes && utf8Decode(bytes)) ?? '') ?? {}
  } catch {
    return {}
  }
}

function isOffer(group: unknown, from: unknown, suite: unknown): boolean {
  const isAgent = typeof from === 'string' && parseAgentId(from).ok
  return isGroupId(group) && isAgent && agentSuites.includes(suite as number)
}

function isGroupId(value: unknown): boolean {
  return isHex(value) && value.length === 32
}

function isHex(value: unknown): value is string {
  return typeof value === 'string' && hexDecode(value) !== undefined
}

function areTexts(...values: unknown[]): boolean {
  return values.every((value) => typeof value === 'string')
}
