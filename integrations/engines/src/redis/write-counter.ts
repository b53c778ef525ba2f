// A counter that a link stores beside its writes. A server that shows a lower one than it has confirmed
// went back in time: a replica that was behind took over, a backup was restored, or unsynced writes were
// lost. Each link has its own key, so the writes of others cannot hide that.

import { type Clock, hexEncode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { RedisConnection } from './connection.ts'
import { counterMs } from './limits.ts'

/** A full Redis runs a script whose first write deletes. */
const storeWhenFull = `
redis.call('DEL', KEYS[1])
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])`

export class WriteCounter {
  rollbacks = 0
  readonly #key: string
  readonly #clock: Clock
  #last = 0
  #confirmed = 0
  #confirmedMs = 0

  constructor(prefix: string, clock: Clock) {
    this.#key = `${prefix}writes:${hexEncode(systemRandom.fill(new Uint8Array(8)))}`
    this.#clock = clock
  }

  /** Stores the next value. `follow` sends a command behind it, in the same round trip. */
  async store<Answer>(
    connection: RedisConnection,
    follow?: () => Promise<Answer>,
  ): Promise<{ readonly value: number; readonly answer: Answer | undefined }> {
    const write = async (wordsOf: (value: string) => string[]) => {
      const value = ++this.#last
      const [, answer] = await Promise.all([connection.send(wordsOf(`${value}`)), follow?.()])
      return { value, answer }
    }
    try {
      return await write((value) => ['SET', this.#key, value, 'PX', `${counterMs}`])
    } catch (error) {
      // biome-ignore lint/plugin: the text is that of Redis
      if (!(error as Error).message.startsWith('OOM ')) throw error
      return await write((value) => ['EVAL', storeWhenFull, '1', this.#key, value, `${counterMs}`])
    }
  }

  confirm(value: number): void {
    this.#confirmed = value
    this.#confirmedMs = this.#clock.wallMs()
  }

  /** Call it before a session writes. It also shows whether the server takes commands for our keys. */
  async check(connection: RedisConnection): Promise<void> {
    const stored = await connection.ask<Buffer | null>(['GET', this.#key])
    const mayHaveExpired = this.#clock.wallMs() - this.#confirmedMs > counterMs / 2
    if (stored === undefined || mayHaveExpired || Number(stored) >= this.#confirmed) return
    this.rollbacks += 1
    this.#confirmed = Number(stored)
  }
}
