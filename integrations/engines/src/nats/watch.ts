// Follows the changes in a bucket, and goes on with a new consumer behind the last one that it has
// seen. Revisions have no gaps, so a gap is a message that the bucket has dropped before it was read.

import { sleep } from '@myelin/base'
import type { KeyChange } from '@myelin/consensus'
import { pageBytes, pauseMs, quietMs } from '../key-values/limits.ts'
import { Trouble } from '../key-values/trouble.ts'
import type { NatsBucket } from './bucket.ts'
import { nanosPerMs } from './jetstream-api.ts'
import { type NatsReader, openReader, type PullRequest } from './reader.ts'

/** If so many consumers in a row deliver nothing although there was more, that is gone. */
const fruitlessMax = 4

/** Ends with the signal. Throws if changes are gone, or if no server answers. */
export async function* watchNats(
  bucket: NatsBucket,
  after: number,
  signal: AbortSignal,
): AsyncIterable<KeyChange> {
  const { failover, keys } = bucket
  const stop = AbortSignal.any([signal, failover.closed])
  let last = after
  let fruitless = 0
  try {
    for (;;) {
      await using reader = await openAfter(bucket, last, signal)
      let isBehind = false
      try {
        for await (const message of reader.messages(requestAt(reader), stop)) {
          if (message === undefined) {
            // The consumer may read a copy that is cut off, and so have nothing to say.
            if (isBehind) fruitless += 1
            if (fruitless === fruitlessMax) throw gone(bucket, last)
            if (isBehind) break
            const ask = bucket.infoOfLeader.bind(bucket)
            isBehind = (await bucket.ask(ask, { signal })).state.last_seq !== last
            if (isBehind && failover.current !== reader.server) break
            continue
          }
          const { subject, value, revision } = message
          // Older servers begin earlier than they were asked to, if their copy is behind.
          if (revision <= last) continue
          if (revision !== last + 1) throw gone(bucket, last)
          ;[last, fruitless, isBehind] = [revision, 0, false]
          if (!keys.isBarrier(subject)) yield { key: keys.decode(subject), value, revision }
          if (signal.aborted) return
        }
      } catch (error) {
        bucket.limit.note(error)
        if (!(error instanceof Trouble)) throw error
      }
      await sleep(failover.clock, pauseMs, signal)
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

function openAfter(bucket: NatsBucket, last: number, stop: AbortSignal): Promise<NatsReader> {
  const settings = { deliver_policy: 'by_start_sequence', opt_start_seq: last + 1 }
  return bucket.ask(
    async (server, signal) => {
      const { state } = await bucket.infoOfLeader(server, signal)
      if (state.last_seq < last)
        throw new Error(`${bucket.failover.place} has gone back to revision ${state.last_seq}`)
      if (state.first_seq > last + 1) throw gone(bucket, last)
      return await openReader(bucket, server, { settings, signal })
    },
    { signal: stop },
  )
}

function requestAt({ server }: NatsReader): PullRequest {
  const bytes = Math.max(pageBytes, 2 * (server.info?.max_payload ?? 0))
  return { batch: 2000, max_bytes: bytes, expires: quietMs * nanosPerMs }
}

function gone({ failover }: NatsBucket, last: number): Error {
  const mend = 'if that happens often, raise the history of the bucket'
  return new Error(`${failover.place} has dropped the change after revision ${last}; ${mend}`)
}
