// A letter as a row of the database holds it.

import type { AgentId } from '@myelin/identity'
import { decodeMsgpack } from '@myelin/wire'
import type { LetterState } from '../../assistant.ts'
import type { Parcel } from '../../letter.ts'

/** `handed` letters are on their way to a model, which has not confirmed them. */
export type ReceivedState = 'held' | 'unread' | 'handed' | 'shown' | 'acted' | 'refused'

export interface ReceivedLetter {
  readonly cursor: number
  readonly id: string
  readonly box: AgentId
  readonly state: ReceivedState
  /** The agent that delivered it. */
  readonly host: AgentId
  readonly parcel: Parcel
  readonly sender: AgentId
  readonly owner: AgentId
  readonly thread: string
  readonly sentMs: number
  /** True for the author's own copy, which only `inThread` returns. */
  readonly isWritten: boolean
}

/** Where a received letter lies and where it came from. */
export type LetterPlace = Pick<ReceivedLetter, 'cursor' | 'id' | 'box' | 'host'>

export interface WrittenLetter {
  readonly cursor: number
  readonly id: string
  readonly box: AgentId
  readonly state: LetterState
  readonly host: AgentId
  readonly parcel: Parcel
  /** The address that it was sent to. */
  readonly address: string
  /** The owner of its author, or the stranger for whose acceptance it has waited. */
  readonly owner: AgentId
  /** Why it waits or was refused. */
  readonly note: string
  readonly sentMs: number
}

/** What led to a letter that an assistant writes. */
export interface Cause {
  readonly chain: string
  readonly hops: number
  readonly trace?: string
}

export function receivedOf(row: Record<string, unknown>): ReceivedLetter {
  const { cursor, id, box, side, state, host, other, owner, thread, sentMs } = row
  return {
    cursor,
    id,
    box,
    state,
    host,
    sender: other,
    owner,
    thread,
    sentMs,
    isWritten: side === 'written',
    parcel: parcelOf(row),
  } as ReceivedLetter
}

export function writtenOf(row: Record<string, unknown>): WrittenLetter {
  const { cursor, id, box, state, host, address, owner, note, sentMs } = row
  const parcel = parcelOf(row)
  return { cursor, id, box, state, host, address, owner, note, sentMs, parcel } as WrittenLetter
}

/** A damaged parcel becomes an empty one, which is set aside when it is opened. */
function parcelOf({ parcel }: Record<string, unknown>): Parcel {
  const decoded = decodeMsgpack(parcel as Uint8Array)
  const { letter, machine, assistant }: Partial<Parcel> = Object(decoded.ok && decoded.value)
  const isWhole = letter instanceof Uint8Array && machine instanceof Uint8Array
  if (!isWhole) return { letter: new Uint8Array(), machine: new Uint8Array() }
  return { letter, machine, ...(assistant instanceof Uint8Array ? { assistant } : {}) }
}
