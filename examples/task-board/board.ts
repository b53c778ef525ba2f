// A task board that coding agents of several people share. Each agent works on its own copy, online or not.
// Taking a task is a note, not a lock: if two agents take the same one at the same time, both see who has it in
// the end, and the other one looks for the next.

import type { NodeAgent } from 'myelin'
import type { AgentId } from 'myelin/identity'
import type { Vault } from 'myelin/vault'

export interface Task {
  readonly title: string
  readonly state: 'open' | 'taken' | 'done'
  readonly by?: AgentId
}

export class TaskBoard {
  readonly #vault: Vault
  readonly #self: AgentId

  private constructor(vault: Vault, self: AgentId) {
    this.#vault = vault
    this.#self = self
  }

  /** Opens a board, joins one that was shared with this agent, or creates it. */
  static async open(agent: NodeAgent, name: string): Promise<TaskBoard> {
    return new TaskBoard(await agent.vault.open(name), agent.id)
  }

  async share(colleague: AgentId): Promise<void> {
    await this.#vault.permit(colleague, [{ may: ['read', 'write'], purpose: 'development' }])
  }

  async add(id: string, title: string): Promise<void> {
    await this.#save(id, { title, state: 'open' })
  }

  /** Takes the first open task. */
  async take(): Promise<string | undefined> {
    const [id] = this.#ids().filter((one) => this.#task(one)?.state === 'open')
    const task = id === undefined ? undefined : this.#task(id)
    if (id === undefined || task === undefined) return undefined
    await this.#save(id, { ...task, state: 'taken', by: this.#self })
    return id
  }

  async finish(id: string): Promise<void> {
    const task = this.#task(id)
    if (task?.by !== this.#self) throw new Error(`another agent has taken ${id} by now`)
    await this.#vault.transaction((changes) => {
      changes.set(`task/${id}`, { ...task, state: 'done' })
      changes.add(`done/${this.#self}`)
    })
  }

  tasks(): ReadonlyMap<string, Task> {
    return new Map(this.#ids().map((id) => [id, this.#task(id) as Task]))
  }

  doneBy(agent: AgentId): number {
    return this.#vault.get<number>(`done/${agent}`) ?? 0
  }

  #ids(): readonly string[] {
    return this.#vault.keys('task/').map((key) => key.slice('task/'.length))
  }

  #task(id: string): Task | undefined {
    return this.#vault.get<Task>(`task/${id}`)
  }

  async #save(id: string, task: Task): Promise<void> {
    await this.#vault.set(`task/${id}`, task)
  }
}
