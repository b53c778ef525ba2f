// Chooses the path for mail: the cheapest one that reaches the recipient now. The choice is made for
// every batch, so mail returns to a better path as soon as that works again.

import { hiddenError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { joinCosts, type RouteCost, type RoutePreference, scoreOf } from './navigator.ts'
import type { OwnMail } from './own-mail.ts'
import { type PathFaults, tooLargeForPath } from './path-faults.ts'
import type { MailPath, MailPathName, PathState } from './ports.ts'

const bytesPerMs = 1000
/** A phone keeps its modem or Wi-Fi awake for a second at 100 mA, and longer for more bytes. */
const wakeMah = 100 / 3600

/** The recipient fetches its mail later, and the relay sees who wrote it. */
const relayStay: RouteCost = { latencyMs: 60_000, energyMah: 0, attempts: 1.05, exposure: 1 }
/** Several nodes carry copies until one meets the recipient. */
const journey: RouteCost = { latencyMs: 3_600_000, energyMah: 0, attempts: 2, exposure: 8 }

/** The name of a path, or `auto` for the best one that is open. */
export type PathRequest = MailPathName | 'auto'

/**
 * The paths that `auto` uses, the usually best first. Slow paths are used only if a message asks for
 * them.
 */
const automatic: readonly MailPathName[] = ['direct', 'relay', 'bundle']
/** The size of the mail for which a path is chosen if there is no particular one. */
const usualMailBytes = 1024

/** Which path mail to an agent takes, and why. */
export interface PathExplanation {
  readonly agent: AgentId
  /** Undefined if the mail waits in the outbox. */
  readonly path: MailPathName | undefined
  /** Why this path is used, or why the mail waits. */
  readonly reason: string
  /** The state of each path to the agent. Open ones that `auto` uses have the cost of 1 KiB. */
  readonly paths: readonly (PathState & {
    readonly name: MailPathName
    readonly cost?: RouteCost
  })[]
}

/** The path that mail to an agent has to take instead of the one that it asks for. */
type PathRule = (agent: AgentId, asked: PathRequest) => PathRequest

export class PathChoice {
  /** Every choice asks it, so it also holds for mail that has waited since before the rule. */
  readonly ruled: PathRule
  readonly #paths: MailPath[] = []
  readonly #preference: RoutePreference
  readonly #own: OwnMail | undefined

  constructor(
    preference: RoutePreference = 'balanced',
    own?: OwnMail,
    rule: PathRule = (_, asked) => asked,
  ) {
    this.ruled = (agent, asked) => (agent === own?.agent ? asked : rule(agent, asked))
    this.#own = own
    this.#preference = preference
  }

  /**
   * Adds a path until disposed. Among several with the same name, the first that reaches the agent
   * is used.
   */
  add(path: MailPath): Disposable {
    this.#paths.push(path)
    this.#paths.sort((a, b) => rankOf(a.name) - rankOf(b.name))
    return { [Symbol.dispose]: () => void this.#paths.splice(this.#paths.indexOf(path), 1) }
  }

  /** Returns `wait` if a path is about to open that is better than all open ones. */
  choose(
    agent: AgentId,
    asked: PathRequest = 'auto',
    bytes = usualMailBytes,
    leftOut?: PathFaults,
  ): MailPath | 'wait' | undefined {
    if (agent === this.#own?.agent) return this.#own.path
    const wanted = this.ruled(agent, asked)
    const paths =
      wanted === 'auto'
        ? this.#ranked(agent, bytes)
        : this.#paths.filter(({ name }) => name === wanted)
    for (const path of paths) {
      if (leftOut?.has(path)) continue
      const { isOpen, isOpening } = path.reaches(agent)
      if (isOpen) return path
      if (isOpening === true) return 'wait'
    }
    return undefined
  }

  /** Whether `wanted` allows a path besides these that is open, or may open later. */
  hasOther(agent: AgentId, wanted: PathRequest | undefined, leftOut: PathFaults): boolean {
    return this.#allowed(agent, wanted).some(
      (path) =>
        !leftOut.has(path) && (path.reaches(agent).isOpen || path.mayOpen?.(agent) !== false),
    )
  }

  /** Throws `FABRIC_HIDDEN` if the rule forbids a path. A session with a hidden peer counts as direct. */
  requireAllowed(agent: AgentId, asked: PathRequest): void {
    const ruled = this.ruled(agent, asked)
    if (asked === 'auto' || ruled === asked || (asked === 'direct' && ruled === 'circuit')) return
    throw hiddenError(`the path "${asked}" would show what is hidden about this peer; leave it out`)
  }

  /** Throws if a payload is too large for the path that it asks for, open or not. */
  requireFit(agent: AgentId, wanted: MailPathName, bytes: number): void {
    const paths = agent === this.#own?.agent ? [] : this.#allowed(agent, wanted)
    const bytesMax = Math.max(...paths.map((path) => path.payloadBytesMax ?? Infinity))
    if (paths.length > 0 && bytes > bytesMax)
      throw tooLargeForPath(
        `it has ${bytes} bytes, and the path ${wanted} carries at most ${bytesMax}`,
      )
  }

  /** Why none of the paths that `wanted` allows is open. Undefined if one is. */
  obstacle(agent: AgentId, asked: PathRequest, faults?: PathFaults): string | undefined {
    if (agent === this.#own?.agent) return undefined
    const wanted = this.ruled(agent, asked)
    const states = this.#allowed(agent, wanted).map((path) => stateOf(path, agent, faults))
    if (states.some(({ isOpen }) => isOpen)) return undefined
    if (wanted !== 'auto') return states[0]?.reason ?? `this agent has no path "${wanted}"`
    const reasons = new Set(states.map(({ name, reason }) => `${name}: ${reason}`))
    return [...reasons].join('; ') || 'this agent has no path for mail'
  }

  /** Whether mail that has left on the path `before` should leave again on the one chosen now. */
  isBetter(agent: AgentId, now: MailPathName, before: MailPathName): boolean {
    if (now === before) return false
    const names = this.#ranked(agent, usualMailBytes).map(({ name }) => name)
    return names.indexOf(now) < names.indexOf(before) || !names.includes(before)
  }

  /** Tells the paths of a name that mail waits for them. */
  seek(agent: AgentId, wanted: PathRequest): void {
    for (const path of this.#allowed(agent, wanted)) if (path.name === wanted) path.seek?.(agent)
  }

  /** Tells the paths that may carry it that there is mail for the agent, until disposed. */
  need(agent: AgentId): Disposable {
    const paths = agent === this.#own?.agent ? [] : this.#paths
    const needs = paths.map((path) => (this.#mayAsk(path, agent) ? path.need?.(agent) : undefined))
    return {
      [Symbol.dispose]: () => {
        for (const need of needs) need?.[Symbol.dispose]()
      },
    }
  }

  /** A path that has failed for the waiting mail is not called open. */
  explain(agent: AgentId, asked: PathRequest = 'auto', faults?: PathFaults): PathExplanation {
    const wanted = this.ruled(agent, asked)
    const ranked = this.#ranked(agent, usualMailBytes)
    const paths = [...new Set([...ranked, ...this.#paths])].map((path) => {
      if (!this.#mayAsk(path, agent))
        return { name: path.name, isOpen: false, reason: 'it would show what is hidden' }
      const state = stateOf(path, agent, faults)
      const hasCost = state.isOpen && ranked.includes(path)
      return hasCost ? { ...state, cost: costOf(path, agent, usualMailBytes) } : state
    })
    const waits = (reason: string): PathExplanation => ({ agent, path: undefined, reason, paths })
    const obstacle = wanted === 'auto' ? undefined : this.obstacle(agent, wanted, faults)
    if (obstacle !== undefined && wanted === 'direct' && asked !== wanted)
      return waits(
        `mail waits for a session, because a carrier would show what is hidden: ${obstacle}`,
      )
    if (obstacle !== undefined) return waits(`mail waits for the path ${wanted}: ${obstacle}`)
    const chosen = this.choose(agent, wanted)
    if (chosen === undefined)
      return waits('no path reaches the agent now; mail waits in the outbox')
    if (chosen === 'wait') return waits('a path is about to open; mail waits for it')
    const { name } = chosen
    const fault = faults?.get(chosen)
    if (fault !== undefined) return waits(`mail waits for the path ${name}: ${fault}`)
    const better = ranked.slice(0, ranked.indexOf(chosen)).filter((path) => path.name !== name)
    const names = [...new Set(better.map((path) => path.name))].join(' and ')
    const best =
      names === ''
        ? 'it is the best path'
        : `it is the best open path; the reasons against ${names} are listed`
    const why = wanted === 'auto' ? best : 'mail to this agent takes no other path'
    const caveat = chosen.caveat?.(agent)
    return { agent, path: name, reason: caveat === undefined ? why : `${why}; ${caveat}`, paths }
  }

  /** Even a question to another path could make it look for the agent. */
  #mayAsk({ name }: MailPath, agent: AgentId): boolean {
    return this.ruled(agent, name) === name
  }

  #allowed(agent: AgentId, asked: PathRequest = 'auto'): MailPath[] {
    const wanted = this.ruled(agent, asked)
    return this.#paths.filter(({ name }) =>
      wanted === 'auto' ? automatic.includes(name) : name === wanted,
    )
  }

  /** The paths that `auto` uses, the cheapest first. */
  #ranked(agent: AgentId, bytes: number): MailPath[] {
    return this.#paths
      .filter(({ name }) => automatic.includes(name))
      .map((path) => ({ path, score: scoreOf(costOf(path, agent, bytes), this.#preference) }))
      .sort((a, b) => a.score - b.score)
      .map(({ path }) => path)
  }
}

function stateOf(
  path: MailPath,
  agent: AgentId,
  faults: PathFaults | undefined,
): PathState & { readonly name: MailPathName } {
  const state = path.reaches(agent)
  const { name } = path
  if (!state.isOpen) return { name, ...state }
  const fault = faults?.get(path)
  if (fault !== undefined) return { name, isOpen: false, reason: fault }
  return { name, ...state, reason: path.caveat?.(agent) ?? state.reason }
}

function costOf(path: MailPath, agent: AgentId, bytes: number): RouteCost {
  return path.cost?.(agent, bytes) ?? usualCostOf(path.name, bytes)
}

function rankOf(name: MailPathName): number {
  const rank = automatic.indexOf(name)
  return rank === -1 ? automatic.length : rank
}

/**
 * Returns the estimated cost of so many bytes on a path that tells no cost of its own. Each path is worse than the one before it in
 * every respect, so their order is the same whatever is preferred.
 */
export function usualCostOf(name: MailPathName, bytes: number): RouteCost {
  const latencyMs = 50 + bytes / bytesPerMs
  const leg = { latencyMs, energyMah: wakeMah * (1 + latencyMs / 1000), attempts: 1, exposure: 0 }
  if (name === 'direct') return leg
  return name === 'relay' ? joinCosts(leg, relayStay, leg) : joinCosts(leg, journey, leg, leg)
}
