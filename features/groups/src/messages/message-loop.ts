// The loop of `group.messages`, in an own agent and attached. It has the rules of every reader
// (docs/reference/messages.md#readers), opens its reader when it begins, and ends quietly with its signal.

import { ignoreEnded, type MessageReader } from '@myelin/mail/reading'
import type { TakenGroupMessage } from './inbox.ts'

/** `open` returns the sole reader of the group. If its store `recovers`, a failed deletion is no error. */
export async function* messageLoop(
  open: () => MessageReader<TakenGroupMessage>,
  signal: AbortSignal | undefined,
  recovers = true,
): AsyncGenerator<TakenGroupMessage, void, void> {
  using reader = open()
  const stop = (): void => reader[Symbol.dispose]()
  let unconfirmed: string | undefined
  try {
    if (signal?.aborted) return
    signal?.addEventListener('abort', stop)
    for await (const taken of reader) {
      // A body that aborts the signal still finishes its message.
      signal?.removeEventListener('abort', stop)
      const key = `${taken.from} ${taken.id}`
      // It comes again if the agent of an attached program ends before deleting it.
      if (key !== unconfirmed) yield taken
      unconfirmed = undefined
      await taken.ack().catch((error) => {
        if (error.code !== 'FABRIC_MAIL_ENDED') unconfirmed = key
        if (!recovers) ignoreEnded(error)
      })
      if (signal?.aborted) return
      signal?.addEventListener('abort', stop)
    }
  } finally {
    signal?.removeEventListener('abort', stop)
  }
}
