// Plays one history: makes its calls, records how they end, and holds each to the rules that all stores share. A call
// ends in time. It fails for want of members only after a fault. Good input is taken, and bad input gets an error with a code.

import { inspect } from 'node:util'
import type { Fate } from './samples.ts'
import { type Fault, isFault, type Step, type Subject } from './steps.ts'
import { agentNames, type World } from './world.ts'

/** Longer than any time limit of the product, in ms. */
const patienceMs = 100_000
/** The longest pause of a history in real time, in ms. */
const realWaitMsMax = 40
const outageCodes = /NO_QUORUM|CLOSED|TIMEOUT|DEADLINE/

export const countNames = [
  'calls',
  'refused',
  'unknown',
  'restarts',
  'partitions',
  'snapshots',
  'changes',
  'resets',
] as const
export type Counts = Record<(typeof countNames)[number], number>

/** `unknown`: the call may have taken effect, or may do so later. */
export type Outcome<Value> = { readonly calledAt: number; readonly endedAt: number } & (
  | { readonly is: 'done'; readonly value: Value }
  | { readonly is: 'refused' | 'unknown'; readonly error: unknown }
)

/** The product and the model differ. `rule` is the same for all histories that fail alike. */
export class Violation extends Error {
  readonly rule: string

  constructor(rule: string, detail = '') {
    super(detail === '' ? rule : `${rule}: ${detail}`)
    this.rule = rule
  }
}

export function noCounts(): Counts {
  return Object.fromEntries(countNames.map((name) => [name, 0])) as Counts
}

export function demand(holds: boolean, rule: string, detail: unknown = ''): asserts holds {
  if (!holds) throw new Violation(rule, detail === '' ? '' : brief(detail))
}

export function brief(value: unknown): string {
  const limits = { depth: 4, maxArrayLength: 8, maxStringLength: 60 }
  return inspect(value, { ...limits, breakLength: Infinity, compact: true }).slice(0, 600)
}

export class Play {
  readonly world: World
  readonly number: number
  /** Tells the names of this history from those of others on the same agents. */
  readonly tag: string
  readonly counts: Counts
  readonly log: string[] = []
  /** Whether there has been a fault. */
  isTroubled = false
  readonly #startMs: number
  readonly #failed = Promise.withResolvers<never>()
  #moment = 0

  constructor(world: World, number: number, counts: Counts) {
    this.world = world
    this.number = number
    this.tag = number.toString(36)
    this.counts = counts
    this.#startMs = world.nowMs
  }

  async run(subject: Subject, steps: readonly Step[]): Promise<void> {
    await Promise.race([this.#run(subject, steps), this.#failed.promise])
  }

  /** Ends the history with an error from work that runs beside it. */
  readonly fail = (error: unknown): void => this.#failed.reject(error)

  /** The time in ms, and later than at each earlier call. */
  moment(): number {
    this.#moment = Math.max(this.#moment + 1e-6, this.world.nowMs - this.#startMs)
    return this.#moment
  }

  note(at: number, text: string): void {
    this.log.push(`${this.moment().toFixed(0).padStart(7)} ms  ${agentNames[at]}  ${text}`)
  }

  async call<Value>(
    { at, what, fate = 'taken' }: { at: number; what: string; fate?: Fate },
    work: () => Value | PromiseLike<Value>,
  ): Promise<Outcome<Value>> {
    const agent = this.world.at(at)
    const calledAt = this.moment()
    const name = what.split(' ')[0]
    const note = (end: string) => this.note(at, `${what} (from ${calledAt.toFixed(0)}) → ${end}`)
    this.counts.calls += 1
    const working = (async () => await work())()
    demand(await this.world.within(patienceMs, working), `${name} does not end`, what)
    const [ended] = await Promise.allSettled([working])
    const times = { calledAt, endedAt: this.moment() }
    if (ended.status === 'fulfilled') {
      note(brief(ended.value))
      demand(fate !== 'refused', `${name} takes what it must refuse`, what)
      return { ...times, is: 'done', value: ended.value }
    }
    const error = ended.reason
    if (error instanceof Violation) throw error
    note(`${error?.code ?? error?.name}: ${String(error?.message).slice(0, 200)}`)
    demand(typeof error?.code === 'string', `${name} fails without a code`, error?.stack)
    const isClosed = this.world.stopped.has(at) || this.world.at(at) !== agent
    if (isClosed || outageCodes.test(error.code) || error.kind === 'recoverable') {
      demand(this.isTroubled, `${name} fails although all members are there`, what)
      this.counts.unknown += 1
      return { ...times, is: 'unknown', error }
    }
    demand(fate !== 'taken', `${name} refuses what it must take`, what)
    this.counts.refused += 1
    return { ...times, is: 'refused', error }
  }

  /** Repeats a call until it is done. */
  async surely<Value>(at: number, what: string, work: () => Promise<Value>): Promise<Value> {
    for (const untilMs = this.world.nowMs + patienceMs; ; await this.world.sleep(50)) {
      const outcome = await this.call({ at, what }, work)
      if (outcome.is === 'done') return outcome.value
      demand(this.world.nowMs < untilMs, 'the store does not recover', what)
    }
  }

  /** Waits until `check` throws no violation. */
  async until(check: () => unknown, limitMs: number = patienceMs): Promise<void> {
    const untilMs = this.world.nowMs + (this.world.ground.isReal ? limitMs / 4 : limitMs)
    for (let pauseMs = 4; ; pauseMs = Math.min(2 * pauseMs, 250)) {
      try {
        return void (await check())
      } catch (error) {
        if (!(error instanceof Violation) || this.world.nowMs > untilMs) throw error
      }
      await this.world.sleep(pauseMs)
    }
  }

  /** Waits until the agents that are not away have sessions with each other. */
  async connected(): Promise<readonly number[]> {
    const { agents, stopped, cutOff } = this.world
    const there = [...agents.keys()].filter((at) => !stopped.has(at) && !cutOff.has(at))
    await this.until(async () =>
      demand(await this.world.connect(there), 'agents do not meet again'),
    )
    return there
  }

  async #run(subject: Subject, steps: readonly Step[]): Promise<void> {
    const { world } = this
    const player = await subject.begin(this)
    const playing: Promise<void>[] = []
    for (const step of steps) {
      if (isFault(step)) {
        await this.#fault(step)
        await player.afterFault?.()
      } else if (!world.stopped.has(step.at)) {
        const played = player.play(step).catch(this.fail)
        playing.push(played)
        if (step.waitMs === Infinity) await played
        else if (step.waitMs > 0) await world.within(this.#shortened(step.waitMs), played)
      }
    }
    await this.#fault({ do: 'heal', at: 0, waitMs: 0 })
    await player.afterFault?.()
    await Promise.all(playing)
    await this.connected()
    await player.finish()
  }

  async #fault({ do: kind, at, waitMs }: Fault): Promise<void> {
    const { world, counts } = this
    if (kind === 'wait') return await world.sleep(this.#shortened(waitMs))
    if (kind === 'heal' && world.stopped.size + world.cutOff.size === 0) return
    this.isTroubled = true
    this.note(at, kind.toUpperCase())
    if (kind === 'heal') return await world.heal()
    if (kind === 'cut') {
      counts.partitions += 1
      return world.cut(at)
    }
    if (world.stopped.has(at)) return
    counts.restarts += 1
    const stopping = world.stop(at)
    demand(await world.within(patienceMs, stopping), 'close does not end')
    await stopping
    if (kind === 'restart') await world.start(at)
  }

  #shortened(ms: number): number {
    return this.world.ground.isReal ? Math.min(ms, realWaitMsMax) : ms
  }
}
