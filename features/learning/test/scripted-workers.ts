// An agent for a coordinator without a network, and workers that send it whatever a test wants.

import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import type { TaskAssignment } from '@myelin/wire'

type Handler = (message: { payload: unknown; from: AgentId }) => unknown
type Watcher = (event: { kind: 'disconnected'; agent: string }) => void

const body = new Uint8Array(0)

export class ScriptedWorkers {
  readonly #handlers = new Map<string, Handler>()
  readonly #watchers = new Set<Watcher>()
  readonly agent = {
    handle: (type: string, handler: Handler) => {
      this.#handlers.set(type, handler)
      return { [Symbol.dispose]: () => this.#handlers.delete(type) }
    },
    handleStream: () => ({ [Symbol.dispose]: () => {} }),
    sessions: {
      watch: (watcher: Watcher) => {
        this.#watchers.add(watcher)
        return { [Symbol.dispose]: () => this.#watchers.delete(watcher) }
      },
    },
    peers: () => [],
    stats: () => ({
      traffic: { bytesSent: 0, bytesReceived: 0, messagesSent: 0, messagesReceived: 0 },
    }),
  } as unknown as Agent

  async call(from: string, type: string, payload: unknown): Promise<unknown> {
    const handler = this.#handlers.get(type)
    if (handler === undefined) throw new Error('the coordinator has ended')
    const answer = await handler({ payload, from: from as AgentId })
    return (answer as { readonly payload?: unknown } | undefined)?.payload
  }

  async register(worker: string): Promise<void> {
    await eventually(() => this.#handlers.has('status-update'))
    await this.call(worker, 'coordination', { action: 'register', body })
  }

  lose(worker: string): void {
    for (const watcher of this.#watchers) watcher({ kind: 'disconnected', agent: worker })
  }

  /** Resolves to undefined if the worker gets no task. */
  async ask(worker: string): Promise<TaskAssignment | undefined> {
    const asked = this.call(worker, 'coordination', { action: 'request-task', body })
    return (await asked.catch(() => undefined)) as TaskAssignment | undefined
  }

  /** Sends the weights of a task back, and resolves to the verdict. */
  async send(worker: string, task: TaskAssignment, fields: object = {}): Promise<string> {
    const { taskId, round, body: data } = task
    const update = { model: 'digits-mlp', kind: 'weights', taskId, round, examples: 1, data }
    const answer = await this.call(worker, 'neural-update', { ...update, ...fields })
    return (answer as { readonly action: string }).action
  }

  /** Does all tasks until the training ends, and resolves to their number. */
  async work(worker: string): Promise<number> {
    for (let done = 0; ; done += 1) {
      const task = await this.ask(worker)
      if (task?.kind !== 'train') return done
      await this.send(worker, task)
    }
  }
}
