// Gives a control connection the changes of a cluster, page by page.

import { base64urlEncode, type Clock, emptyBytes, mib, withDeadline } from '@myelin/base'
import { clusterFault } from '../call-errors.ts'
import type { ClusterChange } from '../watch/change-feed.ts'
import type { Cluster } from './agent-cluster.ts'
import type { ClusterMethods, ControlClusterChange } from './protocol.ts'
import { valueBytes } from './value-bytes.ts'

type Method = ClusterMethods['cluster-changes']

interface Call {
  readonly running: Cluster
  readonly host: { readonly clock: Clock }
  /** Aborts when the connection ends. */
  readonly connection: AbortSignal
}

interface Reader {
  readonly changes: AsyncGenerator<ClusterChange>
  readonly ending: AbortController
  /** A read that an earlier call has stopped waiting for. */
  pending?: Promise<IteratorResult<ClusterChange>> | undefined
}

const pageChangesMax = 1000
const pageBytes = mib / 4
const readers = new WeakMap<AbortSignal, Reader>()

export async function nextChanges(params: Method['params'], call: Call): Promise<Method['result']> {
  const reader = params.isNext === true ? readers.get(call.connection) : await begin(params, call)
  if (reader === undefined) throw clusterFault('this connection has not begun to read changes')
  const changes: ControlClusterChange[] = []
  for (let bytes = 0; bytes < pageBytes && changes.length < pageChangesMax; ) {
    const pending = reader.pending ?? reader.changes.next()
    reader.pending = pending
    const timeoutMs = changes.length === 0 ? params.timeoutMs : 0
    const limit = { clock: call.host.clock, timeoutMs, what: 'a change' }
    const [read] = await withDeadline(Promise.allSettled([pending]), limit).catch(() => [])
    if (read === undefined) break
    if (read.status === 'rejected' || read.value.done === true) {
      // The next call hears of the end.
      if (changes.length > 0) break
      throw read.status === 'rejected' ? read.reason : clusterFault('the agent is closed', 'closed')
    }
    reader.pending = undefined
    const { value, ...change } = read.value.value
    const content = value === undefined ? emptyBytes : valueBytes(value)
    changes.push(value === undefined ? change : { ...change, value: base64urlEncode(content) })
    bytes += change.key.length + content.length
  }
  return { changes }
}

async function begin(params: Method['params'], call: Call): Promise<Reader> {
  const { prefix, isReset, after = isReset === true ? '' : undefined } = params
  readers.get(call.connection)?.ending.abort()
  const ending = new AbortController()
  const signal = AbortSignal.any([call.connection, ending.signal])
  const reader = { changes: await call.running.follow({ prefix, after, signal }), ending }
  readers.set(call.connection, reader)
  return reader
}
