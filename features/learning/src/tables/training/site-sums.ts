// Puts a question to all sites, and repeats it until it has their answers or their masked sum. With a robust rule, it
// is not repeated for a site that fails it, and that site waits for the next round.

import { type Clock, emptyBytes, hexEncode, ok, type Random } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { TaskAssignment } from '@myelin/wire'
import { areEnoughSums, groupsOf, sumGroups } from '../../robust/groups.ts'
import type { SentUpdate } from '../../rounds/events.ts'
import { aggregationOf, collectSum, sumTask } from '../../secure-aggregation/collect-sum.ts'
import { fromFixedPoint } from '../../secure-aggregation/fixed-point.ts'
import { columnsMax } from '../limits.ts'
import { type Question, type Setup, widthOf } from '../questions.ts'
import {
  columnsOf,
  digestOf,
  encodeSetup,
  numbersOf,
  type Task,
  taskKinds,
  taskOf,
} from './protocol.ts'
import { failed, type KnownSite, type RosterParts, type SiteRoster } from './site-roster.ts'

export interface SumsParts extends Pick<RosterParts, 'isPrivate' | 'rule' | 'onNote'> {
  readonly clock: Clock
  readonly random: Random
}

export interface Vectors {
  /** One for each site, or with masks for each group. */
  readonly vectors: readonly Float64Array[]
  /** The sites that are in them. */
  readonly sites: readonly KnownSite[]
  /** What those have sent. */
  sent(): readonly SentUpdate[]
}

type Answers = ReadonlyMap<KnownSite, Uint8Array>
/** Resolves to undefined if it has to be repeated. */
type Attempt<Value> = (sites: readonly KnownSite[]) => Promise<Value | undefined>

/** With a robust rule, the last sites may take so many times as long as the others. */
const lateFactor = 10
const attemptsMax = 4

export class SiteSums {
  readonly #roster: SiteRoster
  readonly #parts: SumsParts
  #setup: { readonly body: Uint8Array; readonly digest: string } | undefined
  /** Why the last attempt has failed. */
  #trouble = ''
  /** The longest time that a question has taken, without the last sites. */
  #slowestMs = 0

  constructor(roster: SiteRoster, parts: SumsParts) {
    this.#roster = roster
    this.#parts = parts
  }

  /** Resolves with the names of each site's columns. */
  async columns(): Promise<ReadonlyMap<KnownSite, readonly string[]>> {
    const answers = await this.#insist((sites) => this.#askAll(sites, taskWith(taskKinds.columns)))
    const columns = new Map<KnownSite, readonly string[]>()
    for (const [site, body] of answers) {
      const names = columnsOf(body)
      if (names !== undefined) columns.set(site, names)
      else this.#roster.exclude(site, `has no usable table; one can have ${columnsMax} columns`)
    }
    return columns
  }

  /** Each site gets it before its next question. */
  setUp(setup: Setup): void {
    const body = encodeSetup(setup)
    this.#setup = { body, digest: digestOf(body) }
  }

  /** `pay` is called before each attempt, since one that fails may have revealed its sum. */
  async vectors(question: Question, length: number, pay?: () => Promise<void>): Promise<Vectors> {
    const task = taskOf(question, this.#setup?.digest ?? '')
    return await this.#insist(async (sites) => {
      await pay?.()
      return await (this.#parts.isPrivate
        ? this.#maskedSums(sites, task, length, widthOf(question))
        : this.#plainVectors(sites, task, length))
    })
  }

  measure(model: Question): Promise<Answers> {
    const { weights, parameters } = taskOf(model, this.#setup?.digest ?? '')
    const task = taskWith(taskKinds.measure, weights, parameters)
    return this.#insist((sites) => this.#askAll(sites, task))
  }

  /** Gives each site the file of the model. Resolves with those that have not confirmed it. */
  async deliver(file: Uint8Array): Promise<readonly KnownSite[]> {
    const roster = this.#roster
    roster.readmit()
    const { sites } = roster
    const question = { task: taskWith(taskKinds.model, file), take: ok }
    const failures = await Promise.all(sites.map((site) => roster.ask(site, question, () => false)))
    return sites.filter((_, at) => failures[at] !== undefined)
  }

  async #insist<Value>(attempt: Attempt<Value>): Promise<Value> {
    const roster = this.#roster
    for (let count = 1; count <= attemptsMax; count += 1) {
      const { sites } = roster
      const isReady = await this.#sendSetup(sites)
      const present = sites.filter(({ absence }) => absence === undefined)
      const value = isReady ? await attempt(present) : undefined
      if (value !== undefined) return value
      // An attempt that has set a site aside is repeated without it.
      if (present.every(({ absence }) => absence === undefined)) await roster.awaitSites()
    }
    throw failed(`${attemptsMax} attempts have failed (${this.#trouble})`)
  }

  async #sendSetup(sites: readonly KnownSite[]): Promise<boolean> {
    if (this.#setup === undefined) return true
    const { body, digest } = this.#setup
    const runs = new Map(sites.map((site) => [site, site.presence.run]))
    const unready = sites.filter(({ setup }) => setup !== digest)
    const marks = await this.#askAll(unready, taskWith(taskKinds.setup, body))
    for (const [site, mark] of marks ?? []) {
      site.mark = hexEncode(mark.subarray(0, 16))
      if (runs.get(site) === site.presence.run) site.setup = digest
    }
    return marks !== undefined
  }

  async #plainVectors(sites: readonly KnownSite[], task: Task, length: number) {
    const answers = await this.#askAll(
      sites,
      taskWith(taskKinds.sum, task.weights, task.parameters),
    )
    if (answers === undefined) return undefined
    const usable = new Map<KnownSite, Float64Array>()
    for (const [site, body] of answers) {
      const numbers = numbersOf(body)
      if (numbers?.length === length) usable.set(site, numbers)
      else this.#roster.exclude(site, 'has sent unusable numbers')
    }
    const counted = [...usable.keys()]
    const sent = () =>
      counted.map((site) => ({ worker: site.agent, commitment: sha256(answers.get(site)!) }))
    return { vectors: [...usable.values()], sites: counted, sent }
  }

  async #askAll(sites: readonly KnownSite[], task: TaskAssignment): Promise<Answers | undefined> {
    const { spare } = this.#roster
    const answers = new Map<KnownSite, Uint8Array>()
    const pace = this.#paceOf(sites.length - spare)
    const ask = async (site: KnownSite) => {
      const take = (answer: Uint8Array) => ok(answers.set(site, answer))
      const failure = await this.#roster.ask(site, { task, take }, pace.mayGoOn)
      if (failure === undefined) pace.finished()
      else this.#trouble = failure
    }
    await Promise.all(sites.map(ask))
    const missing = sites.filter((site) => !answers.has(site))
    if (missing.length > spare) return undefined
    this.#setAside(missing)
    return new Map(sites.flatMap((site) => (answers.has(site) ? [[site, answers.get(site)!]] : [])))
  }

  async #maskedSums(sites: readonly KnownSite[], task: Task, length: number, width: number) {
    const { rule, random } = this.#parts
    const { spare } = this.#roster
    const byAgent = new Map(sites.map((site) => [site.agent, site]))
    const groups = groupsOf([...byAgent.keys()], rule)
    const pace = this.#paceOf(Math.floor(groups.length / 2) + 1)
    const missing: KnownSite[] = []
    const sumOf = async (members: (typeof groups)[number], mayOpen: () => Promise<boolean>) => {
      let isWhole = true
      const aggregation = aggregationOf(task, random, { round: 0, length, width })
      const summed = await collectSum(aggregation, members, {
        taskFor: () => task,
        mayOpen: async () => {
          if (isWhole) pace.finished()
          isWhole &&= await mayOpen()
          return isWhole
        },
        // Without one site, the others keep their masks: the difference to a later sum would be its vector.
        ask: async (member, question) => {
          if (!isWhole) return false
          const [site, asked] = [byAgent.get(member)!, { ...question, task: sumTask(0, question) }]
          const failure = await this.#roster.ask(site, asked, pace.mayGoOn)
          if (failure === undefined) return true
          ;[isWhole, this.#trouble] = [false, failure]
          missing.push(site)
          return false
        },
      })
      if (isWhole && !summed.ok) this.#trouble = summed.fault
      return isWhole ? [summed] : []
    }
    const whole = (await sumGroups(groups, rule, sumOf)).flat()
    const sums = whole.flatMap((summed) => (summed.ok ? [summed.value] : []))
    if (missing.length <= spare) this.#setAside(missing)
    const counts = {
      groups: groups.length,
      usable: sums.length,
      spoiled: whole.length - sums.length,
    }
    if (!areEnoughSums(counts, rule)) return undefined
    const sent = sums.flatMap((one) => one.sent)
    const vectors = sums.map(({ sum }) => fromFixedPoint(sum, width))
    return { vectors, sites: sent.map(({ worker }) => byAgent.get(worker)!), sent: () => sent }
  }

  /** A liar could report progress without end. So once the `needed` answers are there, the others have little time. */
  #paceOf(needed: number): { readonly mayGoOn: () => boolean; finished(): void } {
    const { clock } = this.#parts
    const askedMs = clock.monotonicMs()
    let left = needed
    return {
      mayGoOn: () => left > 0 || clock.monotonicMs() - askedMs < lateFactor * this.#slowestMs,
      finished: () => {
        if (left > 0) this.#slowestMs = Math.max(this.#slowestMs, clock.monotonicMs() - askedMs)
        left -= 1
      },
    }
  }

  #setAside(sites: readonly KnownSite[]): void {
    if (sites.length > 0) this.#parts.onNote(`this round goes on, although ${this.#trouble}`)
    for (const site of sites) site.absence = { kind: 'late', reason: 'gave no answer' }
  }
}

function taskWith(
  kind: string,
  body: Uint8Array = emptyBytes,
  parameters: TaskAssignment['parameters'] = {},
): TaskAssignment {
  return { taskId: kind, kind, round: 0, parameters, body }
}
