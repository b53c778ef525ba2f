// Follows the changes in etcd, and goes on at another server behind the last one that it has seen.
//
// A server that is cut off keeps its watches open and says nothing, and notices of progress come
// only every ten minutes. So a quiet watch asks its server a question that needs a majority.

import { sleep } from '@myelin/base'
import type { KeyChange } from '@myelin/consensus'
import type { EtcdCluster } from './etcd-cluster.ts'
import { Compacted } from './etcd-faults.ts'
import type { EtcdEvents, EtcdServer } from './etcd-server.ts'
import { within } from './failover.ts'
import { patienceMs, pauseMs, quietMs } from './limits.ts'

interface Watch extends Disposable {
  readonly server: EtcdServer
  readonly answers: AsyncIterator<EtcdEvents>
  /** Aborts with its end. */
  readonly signal: AbortSignal
}

/** Ends with the signal. Throws if changes are gone, or if no server answers. */
export async function* watchEtcd(
  etcd: EtcdCluster,
  after: number,
  signal: AbortSignal,
): AsyncIterable<KeyChange> {
  const { clock, place } = etcd.failover
  let last = after
  try {
    for (;;) {
      using watch = await openWatch(etcd, last, signal)
      let held: NonNullable<EtcdEvents['events']> = []
      for await (const { header, events = [], fragment, ...end } of answersOf(etcd, watch)) {
        if (Number(end.compact_revision ?? 0) > 0)
          throw new Compacted(`${place} has compacted the changes after revision ${last}`)
        if (end.canceled) break
        // A transaction may go on in the next fragment, and is passed on only when it is whole.
        const open = fragment ? events.at(-1)?.kv.mod_revision : undefined
        const all = [...held, ...events].filter(({ kv }) => Number(kv.mod_revision) > last)
        const news = all.filter(({ kv }) => kv.mod_revision !== open)
        held = all.slice(news.length)
        for (const { type, kv } of news) {
          const { key, value, revision } = etcd.decode(kv)
          last = revision
          etcd.revision = Math.max(etcd.revision, revision)
          yield { key, revision, value: type === 'DELETE' ? undefined : value }
          if (signal.aborted) return
        }
        // An answer without changes is a notice of progress.
        if (events.length === 0) last = Math.max(last, Number(header.revision))
      }
      await sleep(clock, pauseMs, signal)
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

async function openWatch(etcd: EtcdCluster, last: number, signal: AbortSignal): Promise<Watch> {
  const ending = new AbortController()
  // It begins one early: a compaction at the very revision of a deletion drops that deletion, and
  // older servers do not tell a watch that begins there.
  const start = { start_revision: String(Math.max(last, 1)), progress_notify: true, fragment: true }
  return await etcd.failover.ask(
    async (server, lost) => {
      const stop = AbortSignal.any([lost, signal, ending.signal])
      const { header } = await probe(etcd, server, stop)
      if (Number(header.revision) < last)
        throw new Error(`${etcd.failover.place} has gone back to revision ${header.revision}`)
      const answers = await server.watch({ ...etcd.range(''), ...start }, stop)
      return { server, answers, signal: stop, [Symbol.dispose]: () => ending.abort() }
    },
    { signal, isUrgent: true },
  )
}

/** Ends with the watch, and when another server answers what its own does not. */
async function* answersOf(etcd: EtcdCluster, watch: Watch): AsyncIterable<EtcdEvents> {
  const { failover } = etcd
  for (;;) {
    const next = watch.answers.next()
    let answer = await within(failover.clock, quietMs, next)
    while (answer === undefined) {
      const isWell = failover.silentMs(watch.server) < patienceMs || (await answers(etcd, watch))
      if (!isWell) return
      answer = await within(failover.clock, quietMs, next)
    }
    if (answer.done) return
    yield answer.value
  }
}

async function answers(etcd: EtcdCluster, { server, signal }: Watch): Promise<boolean> {
  const asked = probe(etcd, server, signal).catch(() => undefined)
  const isWell = (await within(etcd.failover.clock, patienceMs, asked)) !== undefined
  if (!isWell) etcd.failover.leave(server)
  return isWell
}

function probe(etcd: EtcdCluster, server: EtcdServer, signal: AbortSignal) {
  return etcd.askAt(server, { what: 'range', question: etcd.probe, signal })
}
