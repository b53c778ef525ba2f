// The charter of a group: its name and who may change it. It is a part of the group's context (RFC
// 9420 §8.1, as an extension for private use), so that all members judge each commit by the same
// rules.
//
//   u8 version 1 · u8 flags · bytes16 name · u16 count · count × agent key (32)
//
// Agents that admins have removed are in a separate extension. They cannot join an open group again by
// themselves:
//
//   u8 version 1 · u16 count · count × agent key (32), the newest last

import { ByteReader, ByteWriter, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { Extension } from 'ts-mls/extension.js'
import { adminsMax, groupNameBytesMax, removedMax } from '../limits.ts'

/** RFC 9420 §17.3: 0xF000 and above are for private use. */
export const charterExtension = 0xf0a1

/**
 * Every leaf would have to support a new extension type (RFC 9420 §7.2), but those of earlier
 * versions do not: their commits and stored groups would become invalid. This type needs no
 * support, and earlier versions leave it unchanged.
 */
const removedExtension = 'application_id'

/** The rules of a group. */
export interface Charter {
  readonly name: string
  /** Admins can remove members and change the charter. The creator of the group is the first. */
  readonly admins: readonly AgentId[]
  /** Who may invite others. */
  readonly invites: 'members' | 'admins'
  /**
   * Whether agents may join without an invitation, if a member gives them the group's public state.
   */
  readonly isOpen: boolean
  /**
   * Agents that admins have removed. They can only return with an admin's invitation. When the list
   * is full (1,024), the group is closed, because it would forget the oldest entries. An admin can
   * shorten the list and open the group again.
   */
  readonly removed: readonly AgentId[]
}

/** Options for a new group. */
export interface CreateGroupOptions extends Partial<Omit<Charter, 'name'>> {
  /**
   * The cipher suite. The default is 83 (X-Wing, AES-256-GCM); 1 and 3 are the classic ones of RFC
   * 9420.
   */
  readonly suite?: number
}

export type CharterFault = 'group_charter_missing' | 'group_charter_malformed'

const version = 1
const adminsInvite = 1
const open = 2

/** Replaces the charter in the extensions of the group's context. */
export function encodeCharter(charter: Charter, others: readonly Extension[] = []): Extension[] {
  const { name, admins, invites, isOpen, removed } = charter
  const isEnterable = isOpen && removed.length < removedMax
  const flags = (invites === 'admins' ? adminsInvite : 0) | (isEnterable ? open : 0)
  const writer = new ByteWriter().u8(version).u8(flags).bytes16(utf8Encode(name))
  const extensionData = putAgents(writer, admins).finish()
  const kept = others.filter(
    ({ extensionType: type }) => type !== charterExtension && type !== removedExtension,
  )
  const extensions = [...kept, { extensionType: charterExtension, extensionData }]
  if (removed.length === 0) return extensions
  const list = putAgents(new ByteWriter().u8(version), removed.slice(-removedMax)).finish()
  return [...extensions, { extensionType: removedExtension, extensionData: list }]
}

/**
 * Results by the extensions of a context, which do not change, because reading a long list takes a
 * while.
 */
const decoded = new WeakMap<readonly Extension[], Result<Charter, CharterFault>>()

export function decodeCharter(extensions: readonly Extension[]): Result<Charter, CharterFault> {
  const known = decoded.get(extensions) ?? readCharter(extensions)
  decoded.set(extensions, known)
  return known
}

/** Returns the charter of an epoch that has been checked. */
export function charterOf(state: {
  readonly groupContext: { readonly extensions: readonly Extension[] }
}): Charter {
  const charter = decodeCharter(state.groupContext.extensions)
  if (!charter.ok) throw new TypeError(charter.fault)
  return charter.value
}

export function isSameCharter(one: Charter, other: Charter): boolean {
  const textOf = ({ name, invites, isOpen, admins, removed }: Charter): string =>
    JSON.stringify([name, invites, isOpen, [...admins].sort(), [...removed].sort()])
  return textOf(one) === textOf(other)
}

function readCharter(extensions: readonly Extension[]): Result<Charter, CharterFault> {
  const found = extensions.find(({ extensionType }) => extensionType === charterExtension)
  if (found === undefined) return err('group_charter_missing')
  const reader = new ByteReader(found.extensionData)
  const [number, flags] = [reader.u8(), reader.u8()]
  const name = utf8Decode(reader.bytes16(groupNameBytesMax))
  const admins = takeAgents(reader, adminsMax)
  const removed = readRemoved(extensions)
  if (number !== version || flags > 3 || name === undefined) return err('group_charter_malformed')
  if (admins === undefined || removed === undefined) return err('group_charter_malformed')
  const invites = (flags & adminsInvite) === 0 ? 'members' : 'admins'
  return ok({ name, admins, invites, isOpen: (flags & open) !== 0, removed })
}

function readRemoved(extensions: readonly Extension[]): AgentId[] | undefined {
  const found = extensions.find(({ extensionType }) => extensionType === removedExtension)
  if (found === undefined) return []
  const reader = new ByteReader(found.extensionData)
  return reader.u8() === version ? takeAgents(reader, removedMax) : undefined
}

function putAgents(writer: ByteWriter, agents: readonly AgentId[]): ByteWriter {
  writer.u16(agents.length)
  for (const agent of agents) writer.put(publicKeyOf(agent))
  return writer
}

/** Reads all remaining agents; undefined if the bytes are malformed or there are too many. */
function takeAgents(reader: ByteReader, max: number): AgentId[] | undefined {
  const count = reader.u16()
  if (count > max || reader.remaining !== 32 * count) return undefined
  return Array.from({ length: count }, () => agentIdOf(reader.take(32)))
}

/**
 * Applies the difference between `before` and `wanted` to today's charter. Another admin may have
 * changed it in the meantime, and what that admin has removed must not come back.
 */
export function amendCharter(today: Charter, before: Charter, wanted: Charter): Charter {
  const one = <Name extends 'name' | 'invites' | 'isOpen'>(name: Name): Charter[Name] =>
    wanted[name] === before[name] ? today[name] : wanted[name]
  const list = (name: 'admins' | 'removed'): AgentId[] => {
    const added = wanted[name].filter((agent) => !before[name].includes(agent))
    const dropped = new Set(before[name].filter((agent) => !wanted[name].includes(agent)))
    return [...new Set([...today[name], ...added])].filter((agent) => !dropped.has(agent))
  }
  const lists = { admins: list('admins'), removed: list('removed') }
  return { name: one('name'), invites: one('invites'), isOpen: one('isOpen'), ...lists }
}
