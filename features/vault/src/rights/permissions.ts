// Judges batches by the permits of the founder. The verdict depends on nothing but the batch and the
// permits, so all replicas that know the same permits agree, whatever arrived first.
//
// A batch names how many permits its writer knew. It counts if its writer had permission by then, and
// by each later permit as well, unless it leads to a cut of that permit. So nobody can evade a
// withdrawal with an old date or number, and no merge undoes one.

import { equalBytes, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { BatchHead } from '../batches/batch.ts'
import { wallMsOf } from '../stamp.ts'
import { type Cut, encodePermits, type Permit, type VaultRight, type VaultRule } from './permits.ts'

/** Which keys a batch may change. */
export type Verdict =
  | { readonly kind: 'accepted'; mayChange(key: string): boolean; readonly isWhole: boolean }
  /** The permits that it names are not here yet. */
  | { readonly kind: 'unknown' }
  | { readonly kind: 'refused' }

const refused: Verdict = { kind: 'refused' }
const accepted: Verdict = { kind: 'accepted', mayChange: () => true, isWhole: true }

export class Permissions {
  readonly #founder: AgentId
  readonly #permits = new Map<AgentId, Permit[]>()
  #version = 0

  constructor(founder: AgentId) {
    this.#founder = founder
  }

  get founder(): AgentId {
    return this.#founder
  }

  /** The number of permits so far. */
  get version(): number {
    return this.#version
  }

  /** Whether some agent may, or could once, change only entries with a prefix. */
  get dependOnKeys(): boolean {
    return [...this.#permits.values()].some((permits) =>
      permits.some(({ rules }) => rules.some((rule) => !isForAll(rule))),
    )
  }

  add(permit: Permit): void {
    const known = this.#permits.get(permit.agent) ?? []
    this.#permits.set(permit.agent, known)
    // They are read again after a repair.
    if (known.some((one) => isSame(one, permit))) return
    known.push(permit)
    // If a restored backup of the founder has given a number twice, the stricter permit is the last.
    known.sort((a, b) => a.version - b.version || b.rules.length - a.rules.length)
    this.#version = Math.max(this.#version, permit.version)
  }

  /** All permits that were ever given to an agent, the oldest first. */
  of(agent: AgentId): readonly Permit[] {
    return this.#permits.get(agent) ?? []
  }

  /** How many data keys the permits name. */
  get keyCount(): number {
    const permits = [...this.#permits.values()].flat()
    return new Set(permits.flatMap(({ keys = [] }) => keys.map((mark) => hexEncode(mark)))).size
  }

  namesKey(mark: Uint8Array): boolean {
    const permits = [...this.#permits.values()].flat()
    return permits.some(({ keys = [] }) => keys.some((one) => equalBytes(one, mark)))
  }

  /** Everyone who may do something now, except the founder. */
  members(nowMs: number): ReadonlyMap<AgentId, readonly VaultRule[]> {
    const members = new Map<AgentId, readonly VaultRule[]>()
    for (const agent of this.#permits.keys()) {
      const rules = this.#rulesOf(agent, nowMs)
      if (rules.length > 0) members.set(agent, rules)
    }
    return members
  }

  /** Whether an agent may do it now, at least with some entries. */
  may(agent: AgentId, right: VaultRight, nowMs: number, key?: string): boolean {
    if (agent === this.#founder) return true
    const rules = this.#rulesOf(agent, nowMs)
    const granting = rules.filter(({ may }) => may.includes(right))
    if (key === undefined) return granting.length > 0
    return granting.some((rule) => covers(rule, key)) && !isBlocked(rules, key)
  }

  /** Whether an agent may get an entry for a purpose. A rule without a purpose permits all of them. */
  mayAsk(
    agent: AgentId,
    { key, purpose }: { readonly key: string; readonly purpose: string | undefined },
    nowMs: number,
  ): boolean {
    const rules = this.#rulesOf(agent, nowMs)
    const permits = (rule: VaultRule) =>
      (rule.may.includes('ask') || rule.may.includes('read')) &&
      covers(rule, key) &&
      (rule.purpose === undefined || rule.purpose === purpose)
    return rules.some(permits) && !isBlocked(rules, key)
  }

  /** `leadsTo` tells whether the batch is on the branch of a cut that has its number or a later one. */
  judge(writer: AgentId, head: BatchHead, leadsTo: (cut: Cut) => boolean = () => true): Verdict {
    if (writer === this.#founder) return accepted
    if (head.permits > this.#version) return { kind: 'unknown' }
    const permits = this.of(writer)
    const known = permits.findLast(({ version }) => version <= head.permits)
    const later = permits.filter(
      (permit) => permit.version > head.permits && !cutsAfter(permit, head).some(leadsTo),
    )
    const current = [known?.rules ?? [], ...later.map(({ rules }) => rules)].map((rules) =>
      rules.filter((rule) => isCurrent(rule, wallMsOf(head.stamp))),
    )
    const judges = current.map((rules) => rules.filter(({ may }) => may.includes('write')))
    if (judges.some((rules) => rules.length === 0)) return refused
    const blocking = current.flat().filter(({ except = [] }) => except.length > 0)
    if (blocking.length === 0 && judges.every((rules) => rules.some(isForAll))) return accepted
    const mayChange = (key: string) =>
      judges.every((rules) => rules.some((rule) => covers(rule, key))) && !isBlocked(blocking, key)
    return { kind: 'accepted', mayChange, isWhole: false }
  }

  #rulesOf(agent: AgentId, nowMs: number): readonly VaultRule[] {
    return (this.of(agent).at(-1)?.rules ?? []).filter((rule) => isCurrent(rule, nowMs))
  }
}

function isForAll({ prefix = '', except = [] }: VaultRule): boolean {
  return prefix === '' && except.length === 0
}

function covers({ prefix = '' }: VaultRule, key: string): boolean {
  return key.startsWith(prefix)
}

function isBlocked(rules: readonly VaultRule[], key: string): boolean {
  return rules.some(({ except = [] }) => except.some((prefix) => key.startsWith(prefix)))
}

function isCurrent({ untilMs }: VaultRule, nowMs: number): boolean {
  return untilMs === undefined || nowMs <= untilMs
}

/** A log that the cut does not name was unknown when the permit was signed. */
export function cutsAfter({ cuts }: Permit, { instance, seq }: BatchHead): readonly Cut[] {
  return cuts.filter((cut) => equalBytes(cut.instance, instance) && seq <= cut.seq)
}

function isSame(a: Permit, b: Permit): boolean {
  return a.version === b.version && equalBytes(encodePermits([a]), encodePermits([b]))
}
