// A cluster for the bench "cluster-size", and the tasks that are measured on it.

import { Member } from './agents.ts'

const program = 'large-member.ts'

export class LargeCluster implements AsyncDisposable {
  readonly keys: number
  readonly #members: Member[] = []
  #rounds = 0

  private constructor(keys: number) {
    this.keys = Math.max(1, Math.round(keys / 100)) * 100
  }

  static async start(keys: number): Promise<LargeCluster> {
    const cluster = new LargeCluster(keys)
    const ids: string[] = []
    for (let i = 0; i < 3; i += 1) ids.push(await (await cluster.#meet()).run('id'))
    await cluster.#all('start', ...ids)
    return cluster
  }

  /** A follower stores the keys. */
  async fill(): Promise<number[]> {
    const follower = await this.#follower()
    const [ms = 0, ...rest] = await this.#watched(() => follower.run('fill', this.keys))
    return [(ms * 1000) / this.keys, ...rest]
  }

  /** A follower misses 100 changes, starts again, and reads. */
  async use(): Promise<number[]> {
    const away = await this.#follower()
    const at = this.#members.indexOf(away)
    await away[Symbol.asyncDispose]()
    this.#rounds += 1
    await this.#members.at(at - 1)?.run('change', this.#rounds)
    const back = new Member(away.name, away.home, program)
    this.#members[at] = back
    return await back.run<number[]>('use', this.#rounds, this.keys)
  }

  /** The pauses are those of the three voters, of which each makes snapshots for it. */
  async add(): Promise<number[]> {
    const follower = await this.#follower()
    const voters = [...this.#members]
    const added = await this.#meet()
    await added.run('start')
    const id = await added.run('id')
    return await this.#watched(() => follower.run('add', id), voters)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map((member) => member[Symbol.asyncDispose]()))
  }

  /** The most that one member reports: processor time, longest pause, elections and lost locks. */
  async #watched(work: () => Promise<unknown>, members = this.#members): Promise<number[]> {
    await Promise.all(members.map((member) => member.run('watch')))
    await work()
    const reports = await Promise.all(members.map((member) => member.run<number[]>('report')))
    const worst = (i: number) => Math.max(...reports.map((report) => report[i] ?? 0))
    return [worst(0), worst(1), worst(2)]
  }

  async #meet(): Promise<Member> {
    const member = new Member(`member-${this.#members.length}`, undefined, program)
    const others = [...this.#members]
    this.#members.push(member)
    for (const other of others) await member.run('join', await other.run('invite'))
    return member
  }

  async #follower(): Promise<Member> {
    return this.#members[(await this.#all('role')).indexOf('follower')] as Member
  }

  #all(...words: string[]): Promise<string[]> {
    return Promise.all(this.#members.map((member) => member.run(...words)))
  }
}
