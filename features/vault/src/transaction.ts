// The changes of one transaction. Each is checked and copied when it is made, so that the caller can
// go on using what it has passed.

import { isBytes, utf8Length } from '@myelin/base'
import type { Change, ChangeKind } from './batches/content.ts'
import { encodeStored, encodeSum } from './batches/value-codec.ts'
import { type EntryChange, entryAfter, readableValue } from './entry-value.ts'
import { VaultError } from './errors.ts'
import { batchChangesMax, keyBytesMax, valueBytesMax } from './limits.ts'

/** The changes of a transaction. They take effect together or not at all. */
export interface VaultTransaction {
  /** Returns a value with the changes of this transaction so far. */
  get<Value = unknown>(key: string): Value | undefined
  set(key: string, value: unknown): void
  delete(key: string): void
  /** Adds to a number. What several agents add at the same time is all counted. */
  add(key: string, amount?: number): void
  /** Adds an update of a document that a library such as Yjs merges. */
  append(key: string, update: Uint8Array): void
}

export interface DraftParts {
  /** What an entry consists of without this transaction. */
  read(key: string): readonly EntryChange[]
  /** Throws for a key that may not be changed. */
  requireRight(key: string): void
}

export interface Draft {
  readonly transaction: VaultTransaction
  /** Returns the changes of one entry so far. */
  changesOf(key: string): readonly Change[]
  /** Returns the changes. From then on, the transaction throws. */
  end(): readonly Change[]
}

export function beginDraft({ read, requireRight }: DraftParts): Draft {
  const changes: Change[] = []
  let isEnded = false
  const requireOpen = () => {
    if (isEnded)
      throw refusal('the transaction has ended; await all that uses it before you return')
  }
  const push = (kind: ChangeKind, key: string, value: Uint8Array) => {
    requireOpen()
    if (!isEntryKey(key)) throw refusal('a key contains half of a surrogate pair')
    requireRight(key)
    if (value.length > valueBytesMax || isTooLong(key)) {
      const limits = `a key holds ${keyBytesMax} bytes, and a value ${valueBytesMax}`
      throw refusal(`the entry "${key.slice(0, 80)}" is too large: ${limits}`)
    }
    changes.push({ kind, key, value })
  }
  const changesOf = (key: string) => changes.filter((change) => change.key === key)
  const transaction: VaultTransaction = {
    get: <Value>(key: string) => {
      requireOpen()
      return readableValue(key, entryAfter(read(key), changesOf(key))) as Value | undefined
    },
    set: (key, value) => push('set', key, encodeStored(value)),
    delete: (key) => push('delete', key, new Uint8Array(0)),
    add: (key, amount = 1) => {
      if (typeof amount !== 'number') throw refusal(`an amount is a number, not a ${typeof amount}`)
      if (!Number.isFinite(amount)) throw refusal(`${amount} is no amount`)
      push('add', key, encodeSum(amount))
    },
    append: (key, update) => {
      if (!isBytes(update)) throw refusal('an update has to be a Uint8Array')
      push('append', key, new Uint8Array(update))
    },
  }
  const end = () => {
    isEnded = true
    return changes
  }
  return { transaction, changesOf, end }
}

/** Throws if a transaction has too many changes. */
export function requireFitting(changes: readonly Change[]): void {
  if (changes.length > batchChangesMax)
    throw refusal(`a transaction has at most ${batchChangesMax} changes`)
}

/** False for a text that UTF-8 would turn into another key. Throws for what is no text. */
export function isEntryKey(key: string): boolean {
  if (typeof key !== 'string') throw refusal(`a key is a string, not of the type ${typeof key}`)
  return key.isWellFormed()
}

/** A character takes three bytes at most, so short keys need not be measured. */
export function isTooLong(key: string): boolean {
  return key.length > keyBytesMax / 3 && utf8Length(key) > keyBytesMax
}

function refusal(message: string): VaultError {
  return new VaultError('VAULT_INPUT', message)
}
