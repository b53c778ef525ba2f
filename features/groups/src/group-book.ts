// The one record that belongs to no group: which groups there are, the invitations, and the keys
// with which others may add this agent. Damaged entries are left out, and the record as it was is
// set aside.

import { hexDecode, type Logger, utf8Decode, utf8Encode } from '@myelin/base'
import { parseAgentId } from '@myelin/identity'
import { agentSuites } from './group-shelf.ts'
import type { InvitationRecords } from './joining/invitation-book.ts'
import type { KeysRecord } from './joining/open-keys.ts'
import type { GroupStore } from './ports.ts'
import { asidePrefix } from './storage/group-records.ts'

export interface Book extends InvitationRecords {
  readonly groups: readonly (readonly [id: string, suite: number])[]
  readonly keys: readonly KeysRecord[]
}

type Fields = Readonly<Record<string, unknown>>

const key = 'book'

const isSound: { readonly [List in keyof Book]: (entry: Fields) => boolean } = {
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

export async function readBook(store: GroupStore, logger: Logger): Promise<Book> {
  const bytes = new Map(await store.read(key)).get(key)
  const stored = parse(bytes)
  let isDamaged = false
  const listOf = <List extends keyof Book>(name: List): Book[List] => {
    const list: unknown = stored[name]
    const sound = Array.isArray(list) ? list.filter((entry) => entry && isSound[name](entry)) : []
    isDamaged ||= !Array.isArray(list) || sound.length < list.length
    return sound
  }
  const book = {
    groups: listOf('groups'),
    keys: listOf('keys'),
    invitations: listOf('invitations'),
    invited: listOf('invited'),
  }
  if (!isDamaged) return book
  // The groups themselves say that they exist. Their suite is read from their state.
  const groups = (await store.read('')).flatMap(([name]) => {
    const [id = '', record] = name.split('/')
    return isGroupId(id) && record === 'epochs' ? [[id, 0] as const] : []
  })
  if (bytes !== undefined) {
    logger.log('warn', 'group-record-set-aside', { record: key })
    await store.write(new Map([[`${asidePrefix}${key}`, bytes]]))
  }
  return { ...book, groups }
}

export async function writeBook(store: GroupStore, book: Book): Promise<void> {
  await store.write(new Map([[key, utf8Encode(JSON.stringify(book))]]))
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
