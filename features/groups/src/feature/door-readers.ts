// The readers of a group for programs at the door.

import type { DoorChannel, DoorTaken } from '@myelin/feature'
import {
  type CountedEnds,
  type MessageReader,
  mapReader,
  type QueueReaderOptions,
} from '@myelin/mail/reading'
import { type Group, internals } from '../group.ts'
import { failedPauseMs } from '../limits.ts'

/** A message that the program fails or never answers comes again, until its attempts are used up. */
export async function hear(group: Group, { signal, give }: DoorChannel): Promise<void> {
  using reader = group[internals].inbox.soleReader()
  while (!signal.aborted) {
    const taken = await reader.next({ signal })
    if (taken === undefined) return
    if (signal.aborted) return void taken.release()
    const { from: peer, type, id, sentMs, payload } = taken
    const isAnswered = await give({ peer, type, payload, options: { id, sentMs } })
    // A new channel can follow at once, so this does not wait for the disk.
    if (isAnswered) taken.ack().catch(() => {})
    else (taken as CountedEnds).release(failedPauseMs * 2 ** taken.attempts, 'failed')
  }
}

export function read(
  group: Group,
  { isSole, ...options }: QueueReaderOptions & { readonly isSole?: boolean },
): MessageReader<DoorTaken> {
  const reader = isSole === true ? group[internals].inbox.soleReader() : group.inbox(options)
  return mapReader(reader, async (taken) => ({ ...taken, epoch: Number(group.epoch) }))
}
