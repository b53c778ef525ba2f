// Messages of a group that were not read yet. They are in the store from the moment at which their
// key is deleted until a reader asks for the next one.

import { concatBytes, hexDecode, hexEncode } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { GroupError } from '../errors.ts'
import { unreadMessagesMax } from '../limits.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import { decodeLetter, encodeLetter, type Letter } from './letter.ts'

/** A message of a group. */
export interface GroupMessage extends Letter {
  /** The sender, which the signature in the group proves. */
  readonly from: AgentId
}

interface Unread {
  readonly key: string
  readonly message: GroupMessage
}

/** Throw this into a reader to end it, and to keep its last message for the next one. */
export const keepUnread = Symbol('keep unread')

export class Inbox {
  /** Called when `hasReader` has changed. */
  readerChanged: (() => void) | undefined
  readonly #records: GroupRecords
  #unread: Unread[] = []
  #sequence = 0
  #wake: (() => void) | undefined
  #isRead = false
  #interrupt: AbortController | undefined
  #isClosed = false

  constructor(records: GroupRecords, loaded: ReadonlyMap<string, Uint8Array>) {
    this.#records = records
    for (const name of [...loaded.keys()].sort()) {
      if (!name.startsWith('inbox/')) continue
      this.#sequence = Math.max(this.#sequence, Number.parseInt(name.slice(6), 10) + 1 || 0)
      const message = records.decoded(loaded, name, (bytes) => {
        const letter = decodeLetter(bytes.subarray(32))
        return letter.ok ? { ...letter.value, from: agentIdOf(bytes.slice(0, 32)) } : undefined
      })
      if (message !== undefined) this.#unread.push({ key: name, message })
    }
  }

  get size(): number {
    return this.#unread.length
  }

  /** Returns the unread message that had to make room. */
  add(message: GroupMessage, changes: Changes): GroupMessage | undefined {
    const key = `inbox/${String(this.#sequence).padStart(12, '0')}`
    this.#sequence += 1
    this.#unread.push({ key, message })
    const value = concatBytes(publicKeyOf(message.from), encodeLetter(message))
    this.#records.bytes(key, value, changes)
    const oldest = this.#unread.length > unreadMessagesMax ? this.#unread.shift() : undefined
    if (oldest !== undefined) this.#records.bytes(oldest.key, undefined, changes)
    return oldest?.message
  }

  get hasReader(): boolean {
    return this.#isRead
  }

  /** Removes all messages, so that they can be added to the inbox of a renewed group. */
  takeAll(changes: Changes): GroupMessage[] {
    for (const { key } of this.#unread) this.#records.bytes(key, undefined, changes)
    return this.#unread.splice(0).map(({ message }) => message)
  }

  /** Wakes the reader. Called when new messages are in the store. */
  announce(): void {
    this.#wake?.()
  }

  /** Ends the loop of the present reader. */
  interrupt(): void {
    this.#interrupt?.abort()
  }

  close(): void {
    this.#isClosed = true
    this.#wake?.()
  }

  /** There is one reader at a time. `done` deletes the record of a message that was read. */
  async *read(
    done: (key: string) => Promise<void>,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<GroupMessage, void, void> {
    if (this.#isRead) {
      const message = 'the messages of this group have a reader already; end that loop first'
      throw new GroupError('GROUP_STATE', message, { kind: 'usage' })
    }
    this.#isRead = true
    this.readerChanged?.()
    const interrupt = new AbortController()
    this.#interrupt = interrupt
    const ends = AbortSignal.any([interrupt.signal, ...(signal ? [signal] : [])])
    ends.addEventListener('abort', () => this.#wake?.(), { once: true })
    try {
      while (!ends.aborted) {
        const next = this.#unread[0]
        if (next !== undefined) {
          let isKept = false
          try {
            yield next.message
          } catch (thrown) {
            isKept = thrown === keepUnread
            throw thrown
          } finally {
            if (!isKept) {
              this.#unread = this.#unread.filter((other) => other !== next)
              await done(next.key)
            }
          }
        } else if (this.#isClosed) return
        else await new Promise<void>((resolve) => (this.#wake = resolve))
      }
    } finally {
      this.#isRead = false
      this.readerChanged?.()
    }
  }
}

export function randomId(random: { fill(target: Uint8Array): Uint8Array }): string {
  return hexEncode(random.fill(new Uint8Array(16)))
}

export function idOf(text: string): Uint8Array {
  return hexDecode(text) as Uint8Array
}
