// The main thread's side of the workers of one agent: it starts and ends them, and passes changes
// of trust and of pinned keys among them.

import type { Worker } from 'node:worker_threads'
import { homeLookMs, removalReason } from '@myelin/admission'
import { afterSendingMs } from '@myelin/agent'
import type { Timer } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { startThread, systemClock } from '@myelin/base/system'
import type { PeerInfo, Traffic } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import type { Home } from '@myelin/home'
import { certifiedPin, type PostQuantumPins } from '@myelin/home'
import type { AgentId, SharedDocument, TrustStore } from '@myelin/identity'
import type {
  FromWorker,
  PinChange,
  ToWorker,
  WorkerStart,
  WorkerStatus,
} from './worker-messages.ts'

export interface AgentWorkers extends AsyncDisposable {
  readonly id: AgentId
  /** The addresses, on which all workers listen. */
  readonly addresses: readonly string[]
  readonly count: number
  /** Changes reach every worker. */
  readonly trust: TrustStore
  /** The sum of all workers. */
  traffic(): Promise<Traffic>
  /** Sessions, with the worker that holds each. */
  peers(): Promise<readonly (PeerInfo & { readonly worker: number })[]>
  /** Rejects with `NODE_WORKER` when a worker has died; the others continue. Resolves after `close`. */
  readonly done: Promise<void>
  close(options?: { readonly drainMs?: number }): Promise<void>
}

interface PeerLists {
  readonly pins: PostQuantumPins
  readonly revoked: SharedDocument<AgentId, string>
}

export class WorkerGroup implements AgentWorkers {
  addresses: readonly string[] = []
  readonly id: AgentId
  readonly count: number
  readonly trust: TrustStore
  readonly done: Promise<void>
  readonly #ending = Promise.withResolvers<void>()
  readonly #home: Home
  readonly #pins: PostQuantumPins
  #looking: Timer | undefined
  readonly #workers: Worker[] = []
  readonly #gone: Promise<void>[] = []
  readonly #asked = new Map<number, PromiseWithResolvers<WorkerStatus>>()
  /** One entry for each removal that a worker has reported. It reports the end of a pin itself. */
  readonly #reported: AgentId[] = []
  #questions = 0
  #closed: Promise<void> | undefined

  constructor(home: Home, { pins, revoked }: PeerLists, count: number) {
    this.#pins = pins
    pins.watch((agent) => this.#tellAll({ kind: 'pin', agent, pin: pins.get(agent) }))
    this.#home = home
    this.id = home.keys.agent
    this.trust = home.trust
    this.count = count
    this.done = this.#ending.promise
    this.done.catch(() => {})
    const remove = (agent: AgentId) =>
      Promise.all([
        revoked.entries.has(agent) || revoked.put(agent, removalReason),
        pins.remove(agent),
      ])
    const letIn = async (agent: AgentId) => {
      if (home.trust.get(agent)?.source === 'mesh') return
      if (revoked.entries.get(agent) === removalReason) await revoked.remove(agent).durable
    }
    home.trust.watch((agent, _before, change, isOurs) => {
      this.#tellAll({ kind: 'trust', agent, entry: home.trust.get(agent) })
      if (!isOurs || change === 'lapsed' || this.#reported.includes(agent)) return
      const stored = change === 'removed' ? remove(agent) : letIn(agent)
      stored.catch((error) => this.#ending.reject(error))
    })
    this.#look()
  }

  /** Resolves with the addresses when the worker listens. */
  start(parts: WorkerStart): Promise<readonly string[]> {
    const { promise, resolve, reject } = Promise.withResolvers<readonly string[]>()
    const worker = startThread('worker', import.meta.url, {
      workerData: parts,
      name: `myelin-${parts.index}`,
    })
    this.#workers[parts.index] = worker
    const died = (why: string, cause?: unknown) => {
      const message = `worker ${parts.index} ${why}; read its cause, correct it and start again`
      const error = new NodeError('NODE_WORKER', message, { cause })
      reject(error)
      if (this.#closed === undefined) this.#ending.reject(error)
    }
    worker.on('message', (message: FromWorker) => {
      if (message.kind === 'ready') resolve(message.addresses)
      else if (message.kind === 'failed') reject(failureOf(message.code, message.message))
      else if (message.kind !== 'sending') this.#hear(message)
    })
    worker.on('error', (error) => died('died of an error', error))
    const gone = Promise.withResolvers<void>()
    this.#gone.push(gone.promise)
    worker.on('exit', (code) => {
      died(`ended with code ${code}`)
      gone.resolve()
    })
    return promise
  }

  async traffic(): Promise<Traffic> {
    const all = await this.#ask()
    const sum = (pick: (traffic: Traffic) => number) =>
      all.reduce((total, { traffic }) => total + pick(traffic), 0)
    return {
      messagesSent: sum((traffic) => traffic.messagesSent),
      messagesReceived: sum((traffic) => traffic.messagesReceived),
      bytesSent: sum((traffic) => traffic.bytesSent),
      bytesReceived: sum((traffic) => traffic.bytesReceived),
    }
  }

  async peers(): Promise<readonly (PeerInfo & { readonly worker: number })[]> {
    const all = await this.#ask()
    return all.flatMap(({ peers }, worker) => peers.map((peer) => ({ ...peer, worker })))
  }

  close(options: { readonly drainMs?: number } = {}): Promise<void> {
    checkOptions('workers.close', options, { drainMs: is.number })
    this.#closed ??= this.#end(options.drainMs)
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #end(drainMs: number | undefined): Promise<void> {
    this.#tellAll({ kind: 'close', drainMs })
    const terminate = (): void => {
      for (const worker of this.#workers) void worker.terminate()
    }
    let late = systemClock.setTimer((drainMs ?? 10_000) + graceMs, terminate)
    const extend = ({ kind }: FromWorker): void => {
      if (kind !== 'sending') return
      late.cancel()
      late = systemClock.setTimer(afterSendingMs, terminate)
    }
    for (const worker of this.#workers) worker.on('message', extend)
    await Promise.all(this.#gone)
    late.cancel()
    this.#looking?.cancel()
    await this.#home.close()
    const error = new NodeError('NODE_WORKER', 'the workers have ended')
    for (const { reject } of this.#asked.values()) reject(error)
    this.#ending.resolve()
  }

  /** Changes that commands make in the home also reach the workers. */
  #look(): void {
    this.#looking = systemClock.setTimer(homeLookMs, () => {
      this.#look()
      try {
        this.#pins.refresh()
        this.trust.refresh()
      } catch {
        // The disk may work again at the next check.
      }
    })
  }

  #hear(message: Exclude<FromWorker, { kind: 'ready' | 'failed' | 'sending' }>): void {
    if (message.kind === 'status') {
      this.#asked.get(message.number)?.resolve(message.status)
      this.#asked.delete(message.number)
      return
    }
    if (message.kind === 'pin') {
      this.#takePin(message).catch((error) => this.#ending.reject(error))
      return
    }
    const { agent, entry } = message
    if (JSON.stringify(this.trust.get(agent)) === JSON.stringify(entry)) return
    const changed = entry === undefined ? this.#takeRemoval(agent) : this.trust.add(entry)
    Promise.resolve(changed).catch((error) => this.#ending.reject(error))
  }

  async #takeRemoval(agent: AgentId): Promise<void> {
    const reported = this.#reported
    reported.push(agent)
    await this.trust.remove(agent).finally(() => reported.splice(reported.indexOf(agent), 1))
  }

  /** If two workers have met different keys, the first one holds for all, unless a certificate replaces it. */
  async #takePin({ agent, pin }: PinChange): Promise<void> {
    const before = this.#pins.get(agent)
    const certified = before && pin && certifiedPin(before, pin)
    if (pin === undefined) await this.#pins.remove(agent)
    else if (before === undefined || pin.source === 'manual') await this.#pins.put(pin)
    else if (certified !== undefined) await this.#pins.put(certified)
    else if (before.key !== pin.key) this.#tellAll({ kind: 'pin', agent, pin: before })
  }

  #tellAll(message: ToWorker): void {
    for (const worker of this.#workers) worker?.postMessage(message)
  }

  #ask(): Promise<WorkerStatus[]> {
    return Promise.all(
      this.#workers.map((worker) => {
        const number = this.#questions
        this.#questions += 1
        const asked = Promise.withResolvers<WorkerStatus>()
        this.#asked.set(number, asked)
        worker.postMessage({ kind: 'status', number } satisfies ToWorker)
        return asked.promise
      }),
    )
  }
}

/** A closing worker has its time to finish open work, and this long after it. */
const graceMs = 5_000

function failureOf(code: string, message: string): NodeError {
  return new NodeError('NODE_WORKER', `a worker could not start (${code}): ${message}`)
}
