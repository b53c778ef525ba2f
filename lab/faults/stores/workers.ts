// Five agents that use `agent.cluster` all the time, and write down what they were told. Each value is
// written once, so it stands for its write.

import { setTimeout as sleep } from 'node:timers/promises'
import { describeError, utf8Decode, utf8Encode } from '@myelin/base'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { Value } from '@myelin/testkit/histories'
import { type Call, type Notes, type Seen, steadyKeys } from './checks.ts'

const agentCount = 5
const keyCount = 3
const restMs = { values: 60, lists: 600, longLists: 1500, locks: 300 }
const lockTtlMs = 4000

/** How long the slowest agent has needed for a read and a write, and for a list, in ms. */
export interface Pauses {
  readonly callsMs: number
  readonly listsMs: number
}

type Cluster = NodeAgent['cluster']
type Work = 'read' | 'write' | 'list'

interface Timing {
  readonly beganMs: number
  /** When each work of each agent has first succeeded, in ms from the beginning. */
  readonly done: Map<string, number>
  finish(): void
}

export class Workers implements AsyncDisposable {
  readonly #agents: readonly NodeAgent[]
  readonly #notes: Notes = {
    history: [],
    revisions: new Map(),
    holds: [],
    watchers: [],
    faults: [],
    errors: new Map(),
    final: new Map(),
  }
  readonly #stop = new AbortController()
  readonly #stopWatching = new AbortController()
  readonly #working: Promise<unknown>[] = []
  #timing: Timing | undefined
  /** Ends the rests, so that they do not count as pauses. */
  #begun = Promise.withResolvers<void>()
  #keys: readonly string[] = []
  #count = 0

  private constructor(agents: readonly NodeAgent[]) {
    this.#agents = agents
    this.renewKeys()
    for (const [client, { cluster }] of agents.entries()) {
      void this.#watch(cluster).catch((error) => this.#notes.faults.push(`a watcher: ${error}`))
      const known = new Map<string, { value: Value; revision: number }>()
      const isDue = (...works: Work[]) => works.some((work) => this.#isDue(client, work))
      const useValue = () => this.#useValue(cluster, client, known)
      this.#repeat(restMs.values, useValue, () => isDue('read', 'write'))
      const list = () => this.#list(cluster, client, false)
      this.#repeat(restMs.lists, list, () => isDue('list'))
      if (client === 0) this.#repeat(restMs.longLists, () => this.#list(cluster, client, true))
      this.#repeat(restMs.locks, () => this.#lock(cluster, client))
    }
  }

  static async start(url: (agent: number) => string): Promise<Workers> {
    const agents: NodeAgent[] = []
    for (let i = 0; i < agentCount; i += 1) {
      const agent = await createAgent({ name: `agent${i}` })
      await agent.cluster.start([], { at: url(i) })
      agents.push(agent)
    }
    for (const key of steadyKeys) await agents[0]?.cluster.put(key, utf8Encode(key))
    return new Workers(agents)
  }

  renewKeys(): void {
    this.#count += 1
    this.#keys = Array.from({ length: keyCount }, (_, i) => `key/${this.#count}.${i}`)
  }

  /** Waits until each agent has succeeded with calls that it has begun from now on. */
  async pauses(waitMsMax: number): Promise<Pauses> {
    const done = new Map<string, number>()
    const all = Promise.withResolvers<void>()
    this.#timing = { beganMs: performance.now(), done, finish: all.resolve }
    this.#begun.resolve()
    this.#begun = Promise.withResolvers()
    const timer = setTimeout(all.resolve, waitMsMax)
    await all.promise
    clearTimeout(timer)
    const longest = (work: Work) =>
      Math.max(...this.#agents.map((_, i) => done.get(`${work} ${i}`) ?? waitMsMax))
    return { callsMs: Math.max(longest('read'), longest('write')), listsMs: longest('list') }
  }

  /** Stops the work, and lets the watchers reach the end. */
  async finish(): Promise<Notes> {
    const notes = this.#notes
    this.#stop.abort()
    await Promise.all(this.#working)
    const { cluster } = this.#agents[0] as NodeAgent
    await cluster.put('end', utf8Encode('end'))
    const isThere = (seen: readonly Seen[]) => seen.some(({ key }) => key === 'end')
    await eventually(() => notes.watchers.every(isThere)).catch(() => {})
    for (const key of await cluster.list())
      notes.final.set(key, textOf((await cluster.get(key))?.value))
    return notes
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    this.#stopWatching.abort()
    await Promise.all(this.#agents.map((agent) => agent.close({ drainMs: 0 })))
  }

  #repeat(meanMs: number, work: () => Promise<void>, isDue?: () => boolean): void {
    const { errors } = this.#notes
    const loop = async () => {
      while (!this.#stop.signal.aborted) {
        await work().catch((error) => {
          const reason = describeError(error).replace(/(?:[\d.]+:\d+(?:, )?)+/g, '…')
          if (!this.#stop.signal.aborted) errors.set(reason, (errors.get(reason) ?? 0) + 1)
        })
        const rest = sleep(isDue?.() ? 5 : Math.random() * 2 * meanMs)
        await Promise.race([rest, ...(isDue ? [this.#begun.promise] : [])])
      }
    }
    this.#working.push(loop())
  }

  async #useValue(
    cluster: Cluster,
    client: number,
    known: Map<string, { value: Value; revision: number }>,
  ): Promise<void> {
    const key = this.#keys[Math.floor(Math.random() * keyCount)] as string
    const calledAt = performance.now()
    const [isReadDue, isWriteDue] = [this.#isDue(client, 'read'), this.#isDue(client, 'write')]
    if (isReadDue === isWriteDue ? Math.random() < 0.45 : isReadDue) {
      const found = await cluster.get(key)
      known.set(key, { value: textOf(found?.value), revision: found?.revision ?? 0 })
      this.#note(client, { kind: 'get', key }, calledAt, textOf(found?.value))
      return this.#succeeded(client, 'read', calledAt)
    }
    this.#count += 1
    const value = Math.random() < 0.2 ? null : `v${this.#count}`
    const seen = Math.random() < 0.6 ? known.get(key) : undefined
    const call: Call = seen
      ? { kind: 'cas', key, from: seen.value, to: value }
      : { kind: 'put', key, value }
    const options = seen ? { if: seen.revision } : {}
    const writing =
      value === null ? cluster.delete(key, options) : cluster.put(key, utf8Encode(value), options)
    const { isDone, revision } = await writing.catch((error) => {
      this.#notes.history.push({ client, call, calledAt })
      throw error
    })
    // Whether a key was there to be deleted does not matter here.
    const answer = isDone || (value === null && (!seen || (seen.value === null && revision === 0)))
    if (value !== null) this.#notes.revisions.set(value, isDone ? revision : undefined)
    this.#note(client, call, calledAt, answer)
    this.#succeeded(client, 'write', calledAt)
  }

  async #list(cluster: Cluster, client: number, isLong: boolean): Promise<void> {
    const [keys, calledAt] = [this.#keys, performance.now()]
    const listed = await cluster.list(isLong ? '' : keys[0]?.slice(0, -1))
    for (const key of keys) this.#note(client, { kind: 'has', key }, calledAt, listed.includes(key))
    if (new Set(listed).size < listed.length) this.#notes.faults.push('a list has a key twice')
    if (!isLong) this.#succeeded(client, 'list', calledAt)
    else if (steadyKeys.some((key) => !listed.includes(key)))
      this.#notes.faults.push('a list lacks a key')
  }

  async #lock(cluster: Cluster, client: number): Promise<void> {
    await using lock = await cluster.lock('lock', { ttlMs: lockTtlMs, signal: this.#stop.signal })
    const from = performance.now()
    await sleep(Math.random() * restMs.locks, undefined, { signal: lock.signal }).catch(() => {})
    // A lock that was lost at once says nothing about the time in which it was held.
    const isLost = lock.signal.aborted
    this.#notes.holds.push({ client, fence: lock.fence, from, to: performance.now(), isLost })
  }

  async #watch(cluster: Cluster): Promise<void> {
    const seen: Seen[] = []
    this.#notes.watchers.push(seen)
    const changes = cluster.changes({ after: '', signal: this.#stopWatching.signal })
    for await (const { kind, key, value, revision, cursor } of changes)
      seen.push({ kind, key, value: textOf(value), revision, isReplayed: cursor === '' })
  }

  #note(client: number, call: Call, calledAt: number, answer: Value): void {
    const answered = { at: performance.now(), answer }
    this.#notes.history.push({ client, call, calledAt, answered })
  }

  #succeeded(client: number, work: Work, calledAt: number): void {
    const timing = this.#timing
    if (timing === undefined || calledAt < timing.beganMs || !this.#isDue(client, work)) return
    timing.done.set(`${work} ${client}`, performance.now() - timing.beganMs)
    if (timing.done.size === 3 * agentCount) timing.finish()
  }

  #isDue(client: number, work: Work): boolean {
    return this.#timing?.done.has(`${work} ${client}`) === false
  }
}

function textOf(bytes: Uint8Array | undefined): string | null {
  return (bytes && utf8Decode(bytes)) ?? null
}
