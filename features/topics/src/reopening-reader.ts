// A reader that outlasts a failure of the agent's database, as on a full disk. It goes on from its stored position,
// so what was not acknowledged there comes again.

import { type Clock, sleep } from '@myelin/base'
import type { MessageReader } from '@myelin/mail'
import { faultKindOf } from '@myelin/storage'
import { reopenMs } from './limits.ts'

export interface ReopeningParts<Item> {
  readonly clock: Clock
  /** That of the agent. */
  readonly closeSignal: AbortSignal
  open(): Promise<MessageReader<Item>>
}

export async function reopeningReader<Item>(
  parts: ReopeningParts<Item>,
): Promise<MessageReader<Item>> {
  const { clock, closeSignal, open } = parts
  let reader: MessageReader<Item> | undefined = await open().catch(async (error) => {
    if (faultKindOf(error) !== 'damaged') throw error
    // The next opening of the database may repair it.
    await sleep(clock, reopenMs, closeSignal)
    return await open()
  })
  let opening: Promise<void> | undefined
  let isClosed = false
  /** Why the last opening has failed. */
  let failure: unknown
  const isOver = (): boolean => isClosed || closeSignal.aborted
  const failed = (error: unknown, used: MessageReader<Item> | undefined): void => {
    if (Object(error).code !== 'TOPIC_STORE') throw error
    used?.[Symbol.dispose]()
    if (reader === used) reader = undefined
  }
  const reopen = async (): Promise<void> => {
    try {
      reader = await open()
      failure = undefined
      if (isClosed) reader[Symbol.dispose]()
    } catch (error) {
      if (isOver()) return
      // The first of them may lead to a repair.
      if ([failure, error].every((one) => faultKindOf(one) === 'damaged')) throw error
      failed(error, undefined)
      failure = error
    }
  }
  /** Resolves with undefined when the reader is closed. */
  const current = async (
    endMs: number,
    signal?: AbortSignal,
  ): Promise<MessageReader<Item> | undefined> => {
    while (reader === undefined && !isOver()) {
      opening ??= reopen().finally(() => {
        opening = undefined
      })
      await opening
      const leftMs = endMs - clock.monotonicMs()
      if (reader !== undefined || isOver()) break
      if (leftMs <= 0) throw failure
      await sleep(clock, Math.min(reopenMs, leftMs), signal)
    }
    return reader
  }
  const close = (): void => {
    isClosed = true
    reader?.[Symbol.dispose]()
  }
  return {
    async next(options) {
      const endMs = clock.monotonicMs() + (options?.timeoutMs ?? Number.POSITIVE_INFINITY)
      for (let rest = options; ; ) {
        const used = reader ?? (await current(endMs, options?.signal))
        try {
          return await used?.next(rest)
        } catch (error) {
          failed(error, used)
        }
        if (Number.isFinite(endMs))
          rest = { ...options, timeoutMs: Math.max(0, endMs - clock.monotonicMs()) }
      }
    },
    async *[Symbol.asyncIterator]() {
      try {
        for (;;) {
          const used = await current(Number.POSITIVE_INFINITY)
          try {
            return yield* used ?? []
          } catch (error) {
            failed(error, used)
          }
        }
      } finally {
        close()
      }
    },
    [Symbol.dispose]: close,
  }
}
