// The list of ticket keys as it is stored. It has their ids, from which the keys are derived. Pure.

import { utf8Decode, utf8Encode } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { ticketWorkBitsMax } from '@myelin/transport/site-address'
import { keysFile } from './names.ts'

export interface Entry {
  readonly id: string
  readonly name: string | undefined
  readonly expiresMs: number | undefined
  readonly workBits: number
}

export interface KeyList {
  /** The agent's own key is the first. */
  readonly keys: readonly Entry[]
  /** Keys that a restore holds back. Version 0.1 ignores them. */
  readonly held: readonly Entry[]
}

export function ownEntry(id: string): Entry {
  return { id, name: undefined, expiresMs: undefined, workBits: 0 }
}

/** The word by which the owner confirms a key. */
export function labelOf({ id, name, expiresMs }: Entry): string {
  return name ?? (expiresMs === undefined ? 'own' : id)
}

/** The earliest own key among them is the agent's own again, and later ones work until `expiresMs`. */
export function withConfirmed(list: KeyList, chosen: readonly Entry[], expiresMs: number): KeyList {
  const isOwn = (one: Entry) => one.name === undefined && one.expiresMs === undefined
  const all = [...chosen, ...list.keys]
  const [own, ...replaced] = all.filter(isOwn)
  return {
    keys: [
      own as Entry,
      ...replaced.map((one) => ({ ...one, expiresMs })),
      ...all.filter((one) => !isOwn(one)),
    ],
    held: list.held.filter((one) => !chosen.includes(one)),
  }
}

export function encodeKeyList({ keys, held }: KeyList): Uint8Array {
  return utf8Encode(JSON.stringify({ keys, ...(held.length > 0 && { held }) }))
}

/** A damaged list is an error, because starting without it would bring the first key back. */
export function decodeKeyList(bytes: Uint8Array): KeyList {
  const isEntry = ({ id, name = '', expiresMs = 0, workBits }: Entry) =>
    /^[0-9a-f]{16}$/.test(id) &&
    typeof name === 'string' &&
    Number.isFinite(expiresMs) &&
    isWorkBits(workBits)
  const bare = ({ id, name, expiresMs, workBits }: Entry) => ({ id, name, expiresMs, workBits })
  try {
    const { keys, held = [] } = JSON.parse(utf8Decode(bytes) ?? '') as KeyList
    if ([...keys, ...held].every(isEntry) && (keys[0] as Entry).expiresMs === undefined)
      return { keys: keys.map(bare), held: held.map(bare) }
  } catch {
    // What cannot be read is reported like what is wrong.
  }
  const mend = 'restore it from a backup, or delete it together with htx.key to get a new address'
  throw new NodeError('NODE_HOME', `${keysFile} in the home is damaged; ${mend}`, { kind: 'usage' })
}

export function isWorkBits(bits: number): boolean {
  return Number.isInteger(bits) && bits >= 0 && bits <= ticketWorkBitsMax
}
