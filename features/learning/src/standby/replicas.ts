// A value that is too large for the log of a cluster is a file in the store of each coordinator, its replica. The
// cluster holds only the name, which is stored once a majority has the file. So every majority can go on.
//
// The leader opens a stream to each standby, and both begin with a line of JSON:
//
//   leader: { name, bytes }    standby: { from }    leader: the bytes from there    standby: { isStored }

import {
  type Clock,
  describeError,
  emptyBytes,
  type Logger,
  type Store,
  sleep,
  utf8Decode,
} from '@myelin/base'
import { whole } from '@myelin/base/check'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { modelFileBytesMax } from '../limits.ts'
import { ArrivingFile } from '../transfer/arriving-file.ts'
import { FileStream, type SessionStream } from '../transfer/file-stream.ts'
import { clusterRetryMs, type TrainingCluster } from './training-cluster.ts'

/** Where a coordinator keeps them in its store. */
export const replicasFolder = 'myelin-replicas'

const streamType = 'coordination'
const namePattern = /^myelin-replicas\/([\w.-]+)-(\d{1,16})-\d{1,16}$/
const nameBytesMax = 200

export interface ReplicaParts {
  readonly agent: Agent
  readonly cluster: TrainingCluster
  /** The store of this coordinator. */
  readonly store: Store
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** `base` is the revision of the key that the file is to replace, and `fence` that of its leader. */
export function replicaName(key: string, base: number, fence: number): string {
  return `${replicasFolder}/${key}-${base}-${fence}`
}

/** The name of the file that a value of the cluster stands for, if it stands for one. */
export function replicaIn(value: Uint8Array): string | undefined {
  const text = value.length <= nameBytesMax ? utf8Decode(value) : undefined
  return text !== undefined && namePattern.test(text) ? text : undefined
}

/** Deletes the files of a key that can never become its value, because it has reached this revision with another. */
export async function pruneReplicas(
  store: Store,
  key: string,
  { revision, value }: { readonly revision: number; readonly value: Uint8Array },
): Promise<void> {
  for (const name of await store.list(`${replicasFolder}/`)) {
    const [, ofKey, base] = namePattern.exec(name) ?? []
    if (ofKey === key && Number(base) < revision && name !== replicaIn(value))
      await store.delete(name)
  }
}

/** Stores the files that other coordinators send for these keys, until it is disposed. */
export function receiveReplicas(parts: ReplicaParts, keys: readonly string[]): Disposable {
  const { agent, cluster, store, logger } = parts
  const receive = async (stream: FileStream, from: AgentId) => {
    const { name, bytes } = await stream.line()
    const key = typeof name === 'string' ? namePattern.exec(name)?.[1] : undefined
    const isVoter = (await cluster.status()).members.voters.includes(from)
    const isUsable = key !== undefined && whole(1, modelFileBytesMax).accepts(bytes)
    if (!isVoter || !isUsable || !keys.includes(key)) return stream.say({ refused: 'rejected' })
    const path = String(name)
    const isKnown = (await store.list(path)).includes(path)
    stream.say({ from: isKnown ? bytes : 0 })
    if (!isKnown) {
      stream.expect()
      await using file = new ArrivingFile('', bytes)
      await stream.receive(file, [], emptyBytes, () => {})
      const current = await cluster.get(key)
      if (current !== undefined) await pruneReplicas(store, key, current)
      await store.put(path, file.stored as Uint8Array)
    }
    stream.say({ isStored: true })
  }
  return agent.handleStream(streamType, async (opened: SessionStream, from: AgentId) => {
    using stream = new FileStream(opened)
    try {
      await receive(stream, from)
      stream.finish()
    } catch (error) {
      logger.log('warn', 'replica-not-stored', { reason: describeError(error) })
    }
  })
}

/** Sends one file to the other coordinators, also to those that come later, until it is disposed. */
export class Replication implements Disposable {
  readonly #parts: ReplicaParts
  readonly #name: string
  readonly #file: Uint8Array
  readonly #holders: Set<string>
  readonly #sending = new Map<string, Promise<void>>()
  readonly #disposed = new AbortController()
  readonly #majority = Promise.withResolvers<void>()
  #voters: readonly string[] = []

  /** This coordinator has stored the file already. */
  constructor(parts: ReplicaParts, name: string, file: Uint8Array) {
    this.#parts = { ...parts, signal: AbortSignal.any([parts.signal, this.#disposed.signal]) }
    this.#name = name
    this.#file = file
    this.#holders = new Set([parts.agent.id])
    this.#majority.promise.catch(() => {})
    this.#run().catch(this.#majority.reject)
  }

  /** Resolves when a majority of the coordinators has the file. */
  get majority(): Promise<void> {
    return this.#majority.promise
  }

  /** Resolves when the transfers that are in progress have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#sending.values())
  }

  [Symbol.dispose](): void {
    this.#disposed.abort()
  }

  async #run(): Promise<never> {
    const { cluster, clock, signal } = this.#parts
    for (; ; await sleep(clock, clusterRetryMs, signal)) {
      this.#voters = (await cluster.status()).members.voters
      for (const voter of this.#voters)
        if (!this.#holders.has(voter) && !this.#sending.has(voter))
          this.#sending.set(
            voter,
            this.#send(voter).finally(() => this.#sending.delete(voter)),
          )
      this.#count()
    }
  }

  #count(): void {
    const holders = this.#voters.filter((voter) => this.#holders.has(voter))
    if (2 * holders.length > this.#voters.length) this.#majority.resolve()
  }

  async #send(voter: string): Promise<void> {
    const { agent, logger, signal } = this.#parts
    try {
      using stream = new FileStream(await agent.stream(voter, streamType, { signal }))
      const stop = () => stream[Symbol.dispose]()
      signal.addEventListener('abort', stop)
      using _listener = { [Symbol.dispose]: () => signal.removeEventListener('abort', stop) }
      stream.say({ name: this.#name, bytes: this.#file.length })
      const { from } = await stream.line()
      if (!whole(0, this.#file.length).accepts(from)) return
      await stream.send(this.#file, from, [], () => {})
      stream.finish()
      if ((await stream.line()).isStored === true) this.#holders.add(voter)
      this.#count()
    } catch (error) {
      logger.log('debug', 'replica-not-sent', { voter, reason: describeError(error) })
    }
  }
}
