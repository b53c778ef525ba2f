// The loop of `group.messages`, in an own agent and attached. It deletes each message, also the one
// that it has when it is left. An iterator cannot tell an exception from a `break`, so for the next
// reader that one is a gap.

import { ignoreEnded, type MessageReader } from '@myelin/fabric/reading'
import type { GroupMessage, TakenGroupMessage } from './inbox.ts'

/** `open` returns the sole reader of the group. If its store `recovers`, a failed deletion is no error. */
export async function* messageLoop(
  open: () => MessageReader<TakenGroupMessage>,
  signal: AbortSignal | undefined,
  recovers = true,
): AsyncGenerator<GroupMessage, void, void> {
  using reader = open()
  const next = () =>
    reader.next({ signal }).catch((error: unknown) => {
      if (signal?.aborted !== true) throw error
    })
  let last: GroupMessage | undefined
  for (let taken = await next(); taken; taken = await next()) {
    const { id, from, type, sentMs, payload } = taken
    // It comes again if the agent of an attached program ends before deleting it.
    const isRepeated = last?.id === id && last.from === from
    let end = taken.refuse
    last = { id, sentMs, type, payload, from }
    try {
      if (!isRepeated) yield last
      end = taken.ack
    } finally {
      await end().catch((error) => recovers || ignoreEnded(error))
    }
  }
}
