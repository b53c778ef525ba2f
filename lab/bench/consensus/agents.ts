// A cluster of agents for the bench "consensus", each in a process of its own.

import { resolve } from 'node:path'
import { LineProgram } from '../peers/line-program.ts'
import { temporaryFolder } from '../peers/temporary.ts'
import { type Puts, processorMsOf, type Store } from './puts.ts'

export class Member extends LineProgram {
  readonly name: string
  readonly home: string

  constructor(name: string, home = temporaryFolder(), program = 'member.ts') {
    const words = [resolve(import.meta.dirname, program), name, home]
    super(process.execPath, ['--conditions=@myelin/source', ...words])
    this.name = name
    this.home = home
  }

  async run<Result = string>(...words: (string | number)[]): Promise<Result> {
    return JSON.parse(await this.ask(...words)) as Result
  }
}

export class AgentCluster implements Store {
  readonly #members: Member[]
  readonly #ids: readonly string[]
  #client: LineProgram | undefined

  private constructor(members: Member[], ids: readonly string[]) {
    this.#members = members
    this.#ids = ids
  }

  static async start(size: number, tolerates: 'crashes' | 'lies'): Promise<AgentCluster> {
    const members = Array.from({ length: size }, (_, i) => new Member(`member-${i}`))
    for (const [i, member] of members.entries())
      for (const other of members.slice(0, i)) await member.run('join', await other.run('invite'))
    const ids = await Promise.all(members.map((member) => member.run('id')))
    await Promise.all(members.map((member) => member.run('start', tolerates, ...ids)))
    const cluster = new AgentCluster(members, ids)
    await cluster.#first.run('put', 1, 1)
    return cluster
  }

  async put(outstanding: number, count: number): Promise<Puts> {
    const words = ['--conditions=@myelin/source', resolve(import.meta.dirname, 'client.ts')]
    this.#client ??= new LineProgram(process.execPath, words)
    const { home } = await this.#leader()
    const pids = await Promise.all(this.#members.map((member) => member.run<number>('pid')))
    const beforeMs = processorMsOf(pids)
    const client = JSON.parse(await this.#client.ask(outstanding, count, home)) as Puts
    return { ...client, processorMs: client.processorMs + processorMsOf(pids) - beforeMs }
  }

  /** Operations in a second, which all members ask for. Without bytes, they have no content. */
  async operations(outstanding: number, count: number, bytes: number): Promise<number> {
    const each = [
      Math.ceil(outstanding / this.#members.length),
      Math.ceil(count / this.#members.length),
    ]
    const startMs = performance.now()
    await Promise.all(
      this.#members.map((member) =>
        bytes === 0 ? member.run('read', ...each) : member.run('put', ...each, bytes),
      ),
    )
    return (count / (performance.now() - startMs)) * 1000
  }

  /** The median times of storing a value, and of sending it to one agent that answers, in ms. */
  async putMs(count: number): Promise<number> {
    return await (await this.#leader()).run<number>('put-latency', count)
  }

  async callMs(count: number): Promise<number> {
    const [, other = ''] = this.#ids
    return await this.#first.run<number>('call-latency', count, other)
  }

  /** The turns that each member gets at a lock that all want all the time. */
  async turns(forMs: number): Promise<readonly number[]> {
    const untilMs = Date.now() + forMs
    return await Promise.all(this.#members.map((member) => member.run<number>('turns', untilMs)))
  }

  /** Kills the leader, and returns the time until the others have stored a value, in ms. */
  async failover(): Promise<number> {
    const leader = await this.#leader()
    const at = this.#members.indexOf(leader)
    const other = this.#members[(at + 1) % this.#members.length] as Member
    const startMs = performance.now()
    await leader[Symbol.asyncDispose]()
    await other.run('put', 1, 1)
    const ms = performance.now() - startMs
    const back = new Member(leader.name, leader.home)
    this.#members[at] = back
    await back.run('put', 1, 1)
    return ms
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.[Symbol.asyncDispose]()
    await Promise.all(this.#members.map((member) => member[Symbol.asyncDispose]()))
  }

  get #first(): Member {
    return this.#members[0] as Member
  }

  async #leader(): Promise<Member> {
    for (;;) {
      const leader = this.#members[this.#ids.indexOf(await this.#first.run('leader'))]
      if (leader !== undefined) return leader
      // There is one after the next decision.
      await this.#first.run('put', 1, 1)
    }
  }
}
