// Stores in the home who subscribes to this agent's topics, and how far it has received the
// publications of others. Changes are collected, so no publication waits for the disk. Nothing is
// stored about a peer with which the agent hides that it talks.

import { type Clock, describeError, type Logger, type Store, type Timer } from '@myelin/base'
import type { TopicMemory, TopicRecordKind } from '@myelin/fabric'
import { type AgentId, type DocumentForm, parseAgentId, SharedDocument } from '@myelin/identity'
import { darkTransportName, onionTransportName } from '@myelin/transport/hidden-address'
import type { AgentCore } from '../core.ts'

/** How long a new subscription and an advanced position wait to be stored, in ms. */
const urgentMs = 100
const routineMs = 2000
const hiddenTransports: readonly string[] = [onionTransportName, darkTransportName]

/** The key is a kind and an agent id. A damaged record costs only what it said. */
const form: DocumentForm<string, unknown> = {
  path: 'myelin-topics.json',
  decode: (value) => Object.entries(value ?? {}).filter(([key]) => parseAgentId(agentOf(key)).ok),
  encode: (entries) => Object.fromEntries(entries),
}

export interface TopicRecordParts {
  readonly agent: Pick<AgentCore, 'security' | 'fabric'> & {}
  readonly clock: Clock
  readonly logger: Logger
}

export class TopicRecords implements TopicMemory, AsyncDisposable {
  readonly #parts: TopicRecordParts
  readonly #changes = new Map<string, () => unknown>()
  #document: SharedDocument<string, unknown> | undefined
  #due: { readonly timer: Timer; readonly isUrgent: boolean } | undefined
  #writing: Promise<unknown> | undefined
  #hasFailed = false

  constructor(parts: TopicRecordParts) {
    this.#parts = parts
  }

  /** An agent without a home does not call this, and stores nothing. */
  async open(store: Store): Promise<void> {
    this.#document = await SharedDocument.open(store, form)
    this.#parts.agent.fabric.rememberTopicsIn(this)
  }

  *stored(kind: TopicRecordKind): Iterable<readonly [AgentId, unknown]> {
    for (const [key, value] of this.#document?.entries ?? [])
      if (key.startsWith(`${kind} `)) yield [agentOf(key), value]
  }

  changed(kind: TopicRecordKind, agent: AgentId, read: () => unknown, isUrgent = false): void {
    if (this.#document === undefined) return
    const key = `${kind} ${agent}`
    // The session that shows that a peer is hidden may end before the write.
    this.#changes.set(key, this.mayRemember(agent) ? read : () => void read())
    if (this.#due !== undefined && (this.#due.isUrgent || !isUrgent)) return
    this.#due?.timer.cancel()
    const timer = this.#parts.clock.setTimer(isUrgent ? urgentMs : routineMs, () => this.#write())
    this.#due = { timer, isUrgent }
  }

  mayRemember(peer: AgentId): boolean {
    const { fabric } = this.#parts.agent
    const { access } = this.#parts.agent.security
    if (fabric.hiding.hides(peer) || access.judge.isShut(peer)) return false
    const links = fabric.internals.works.connections.links.all(peer)
    return !links.some(({ session }) => hiddenTransports.includes(session.transport))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The agent may have begun to hide a peer whose record has not changed since.
    for (const key of this.#document?.entries.keys() ?? [])
      if (!this.mayRemember(agentOf(key))) this.#changes.set(key, () => undefined)
    this.#write()
    this.#document = undefined
    await this.#writing
  }

  #write(): void {
    const document = this.#document
    this.#due?.timer.cancel()
    this.#due = undefined
    if (document === undefined) return
    const writes = [...this.#changes].map(async ([key, read]) => {
      const value = read()
      if (value === undefined || !this.mayRemember(agentOf(key))) {
        if (document.entries.has(key)) await document.remove(key).durable
      } else if (JSON.stringify(value) !== JSON.stringify(document.entries.get(key)))
        await document.put(key, value)
    })
    this.#changes.clear()
    const written = Promise.all(writes.map((write) => write.catch((error) => this.#failed(error))))
    this.#writing = Promise.all([this.#writing, written]).then(() => {})
  }

  #failed(error: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#parts.logger.log('warn', 'topic-memory-failed', { reason: describeError(error) })
  }
}

function agentOf(key: string): AgentId {
  return key.slice(key.indexOf(' ') + 1) as AgentId
}
