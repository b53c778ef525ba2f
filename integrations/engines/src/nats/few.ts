// Reads a few keys of a bucket one by one. That needs no consumer, which the servers would have to
// agree on, and might put on one that is silent.

import { Trouble } from '../key-values/trouble.ts'
import type { Barrier, NatsBucket, StoredMessage } from './bucket.ts'
import type { NatsServer } from './server.ts'

/** The most messages that are asked for at once. A server drops a client for which 64 MB wait. */
const atOnce = 32
const messagesMax = 256
/** For more subjects in a folder, it is not worth asking for their names. */
const subjectsMax = 10_000

export interface FewOptions {
  readonly prefix: string
  /** The revision at which to begin, with its barrier if the bucket has replicas. */
  readonly revision: number
  readonly barrier: Barrier | undefined
  readonly signal: AbortSignal
}

export interface Few {
  /** The last message of each key, at the revision of the options or later. */
  readonly lasts: readonly StoredMessage[]
  /** All messages from that revision to the newest of `lasts`. Undefined if they cannot be had. */
  readonly later: readonly StoredMessage[] | undefined
}

/** Undefined if the prefix has many keys. */
export async function readFew(
  bucket: NatsBucket,
  server: NatsServer,
  { prefix, revision, barrier, signal }: FewOptions,
): Promise<Few | undefined> {
  const filter = bucket.keys.filter(prefix)
  if (bucket.largeFolders.has(filter)) return undefined
  const { state } = await bucket.info(server, signal, filter)
  if (state.last_seq < revision) throw new Trouble('unsure', 'a copy of the bucket is behind')
  const all = Object.keys(state.subjects ?? {})
  if (all.length > subjectsMax) bucket.largeFolders.add(filter)
  const subjects = all.filter((subject) => bucket.keys.decode(subject).startsWith(prefix))
  if (all.length > subjectsMax || subjects.length > messagesMax) return undefined
  const read = async (questions: readonly object[], least: Barrier | undefined) => {
    const found: (StoredMessage | undefined)[] = []
    for (let at = 0; at < questions.length; at += atOnce) {
      const some = questions.slice(at, at + atOnce)
      found.push(...(await bucket.messages(server, some, { barrier: least, signal })))
    }
    return found.filter((message) => message !== undefined)
  }
  const lasts = await read(
    subjects.map((subject) => ({ last_by_subj: subject })),
    barrier,
  )
  const newest = lasts.reduce((most, one) => Math.max(most, one.revision), revision)
  const count = newest - revision
  if (count > messagesMax) return { lasts, later: undefined }
  const questions = Array.from({ length: count }, (_, i) => ({ seq: revision + 1 + i }))
  // A copy that lacks one of them gives a gap, like a message that was dropped.
  const later = await read(questions, undefined)
  return { lasts, later: later.length === count ? later : undefined }
}
