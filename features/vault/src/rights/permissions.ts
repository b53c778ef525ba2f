// Judges batches by the permits of the owners. The verdict depends on nothing but the batch and the
// permits, so all replicas that know the same permits agree, whatever arrived first.
//
// A batch names how many permits its writer knew. It counts if its writer had permission by then, and
// by each later permit as well, unless it leads to a cut of that permit. So nobody can evade a
// withdrawal with an old date or number, and no merge undoes one.

import { equalBytes, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { BatchHead } from '../batches/batch.ts'
import { wallMsOf } from '../stamp.ts'
import { validPermits } from './owners.ts'
import { type Cut, gives, type Permit, type SignedPermit } from './permits.ts'
import { isOwning, type VaultRight, type VaultRule } from './rules.ts'

/** Which keys a batch may change. */
export type Verdict =
  | {
      readonly kind: 'accepted'
      mayChange(key: string): boolean
      /** Whether it may change all keys. */
      readonly isWhole: boolean
      /** Set by the replica, if a checkpoint has erased some of its changes. */
      readonly isErased?: (at: number) => boolean
    }
  /** The permits that it names are not here yet. */
  | { readonly kind: 'unknown' }
  | { readonly kind: 'refused' }

const everything: VaultRule = { may: ['own'] }
const refused: Verdict = { kind: 'refused' }
const accepted: Verdict = { kind: 'accepted', mayChange: () => true, isWhole: true }

export class Permissions {
  readonly #founder: AgentId
  /** By their names, with those that are void. */
  readonly #signed = new Map<string, SignedPermit>()
  /** Those that count, by agent. Undefined after a permit was added to a vault with several owners. */
  #valid: Map<AgentId, SignedPermit[]> | undefined = new Map()
  readonly #named = new Set<AgentId>()
  readonly #everOwners = new Set<AgentId>()
  readonly #makers = new Map<number, readonly SignedPermit[]>()
  #hasRecovery = false
  #version = 0
  readonly #signers = new Map<number, AgentId>()
  #firstEqualVersion = Number.POSITIVE_INFINITY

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

  /** Whether a permit has ever made an agent an owner. */
  get hasCoOwners(): boolean {
    return this.#everOwners.size > 0
  }

  /** Whether two owners have given one number, so that a batch does not tell which permits its writer knew. */
  get hasEqualVersions(): boolean {
    return Number.isFinite(this.#firstEqualVersion)
  }

  /** Whether the permits name further owners or recover changes. */
  get needsSecondFormat(): boolean {
    return this.hasCoOwners || this.#hasRecovery
  }

  /** Whether some agent may, or could once, change only entries with a prefix. */
  get dependOnKeys(): boolean {
    return this.all().some(({ rules }) => rules.some((rule) => !isForAll(rule)))
  }

  get #permits(): Map<AgentId, SignedPermit[]> {
    this.#valid ??= Map.groupBy(
      validPermits(this.all().toSorted(inOrder), this.#founder, this.all()),
      ({ agent }) => agent,
    )
    return this.#valid
  }

  add(permit: SignedPermit): void {
    // They are read again after a repair.
    if (this.#signed.has(permit.name)) return
    this.#signed.set(permit.name, permit)
    this.#named.add(permit.agent)
    if (isOwning(permit)) this.#everOwners.add(permit.agent)
    const { epoch = 1 } = permit
    if (epoch > 1) this.#makers.set(epoch, [...this.makingKey(epoch), permit])
    if ((this.#signers.get(permit.version) ?? permit.by) !== permit.by)
      this.#firstEqualVersion = Math.min(this.#firstEqualVersion, permit.version)
    this.#signers.set(permit.version, permit.by)
    this.#hasRecovery ||= permit.recovers === true
    this.#version = Math.max(this.#version, permit.version)
    if (this.hasCoOwners) this.#valid = undefined
    else this.#permits.set(permit.agent, [...this.of(permit.agent), permit].sort(inOrder))
  }

  /** With those that are void, in the order of their arrival. */
  all(): readonly SignedPermit[] {
    return [...this.#signed.values()]
  }

  /** All permits that were ever given to an agent and count, the oldest first. */
  of(agent: AgentId): readonly SignedPermit[] {
    return this.#permits.get(agent) ?? []
  }

  /** The permits that count. */
  valid(): readonly SignedPermit[] {
    return [...this.#permits.values()].flat()
  }

  /** Whether a permit names the agent, even a void one. Other members may have built on its batches. */
  hasNamed(agent: AgentId): boolean {
    return this.#named.has(agent)
  }

  /** Whether the agent can have signed permits in good faith. */
  mayHaveOwned(agent: AgentId): boolean {
    return agent === this.#founder || this.#everOwners.has(agent)
  }

  isOwner(agent: AgentId): boolean {
    if (!this.hasCoOwners) return agent === this.#founder
    return this.#isFounderAsEver(agent) || isOwning({ rules: this.#lastRules(agent) })
  }

  owners(): readonly AgentId[] {
    return [...new Set([this.#founder, ...this.#everOwners])].filter((one) => this.isOwner(one))
  }

  /** The greatest number that a data key of an owner can have. */
  get keyCount(): number {
    const valid = this.valid()
    const marks = new Set(valid.flatMap(({ keys = [] }) => keys.map((mark) => hexEncode(mark))))
    return valid.reduce((most, { epoch = 0 }) => Math.max(most, epoch), marks.size)
  }

  /** The permits that name a new key with this number, also void ones. */
  makingKey(epoch: number): readonly SignedPermit[] {
    return this.#makers.get(epoch) ?? []
  }

  /** What was sealed with the key of a void permit has to be read too. */
  namesKey(mark: Uint8Array, { mayBeVoid = true } = {}): boolean {
    return (mayBeVoid ? this.all() : this.valid()).some(({ keys = [] }) =>
      keys.some((one) => equalBytes(one, mark)),
    )
  }

  /** Everyone who may do something now. The founder is left out unless a permit names it. */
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
    if (this.isOwner(agent)) return true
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
      (gives(rule, 'ask') || gives(rule, 'read')) &&
      covers(rule, key) &&
      (rule.purpose === undefined || rule.purpose === purpose)
    return rules.some(permits) && !isBlocked(rules, key)
  }

  /** `leadsTo` tells whether the batch is on the branch of a cut that has its number or a later one. */
  judge(writer: AgentId, head: BatchHead, leadsTo: (cut: Cut) => boolean = () => true): Verdict {
    if (this.#isFounderAsEver(writer)) return accepted
    if (head.permits > this.#version) return { kind: 'unknown' }
    const isCovered = (permit: Permit) =>
      this.cutsOf(permit).some((one) => cutsAfter(one, head).some(leadsTo))
    const isRecovered = this.of(writer).some((permit) => permit.recovers && isCovered(permit))
    const permits = (isRecovered ? this.#allOf(writer) : this.of(writer)).filter((permit) =>
      this.#hasEffect(permit),
    )
    // With equal numbers, the writer may have meant another permit than the one that restricts it.
    const earlier = permits.filter(
      (permit) => permit.version <= head.permits && !(this.hasCoOwners && isCovered(permit)),
    )
    const isUnsure = isRecovered && head.permits >= this.#firstEqualVersion
    const later = permits.filter(
      (permit) => permit.version > head.permits && !isRecovered && !isCovered(permit),
    )
    const first = writer === this.#founder ? [everything] : []
    const known = isUnsure
      ? [...first, ...earlier.flatMap(({ rules }) => rules)]
      : (earlier.at(-1)?.rules ?? first)
    const current = [known, ...later.map(({ rules }) => rules)].map((rules) =>
      rules.filter((rule) => isCurrent(rule, wallMsOf(head.stamp))),
    )
    const judges = current.map((rules) => rules.filter((rule) => gives(rule, 'write')))
    if (judges.some((rules) => rules.length === 0)) return refused
    const blocking = current.flat().filter(({ except = [] }) => except.length > 0)
    if (blocking.length === 0 && judges.every((rules) => rules.some(isForAll))) return accepted
    const mayChange = (key: string) =>
      judges.every((rules) => rules.some((rule) => covers(rule, key))) && !isBlocked(blocking, key)
    return { kind: 'accepted', mayChange, isWhole: false }
  }

  /** The cuts of a permit, and those that later permits have added to it. */
  cutsOf(permit: Permit): readonly Pick<Permit, 'cuts'>[] {
    if (!this.hasCoOwners) return [permit]
    const added = this.of(permit.agent).flatMap(({ spares }) => spares ?? [])
    return [permit, ...added.filter(({ version }) => version === permit.version)]
  }

  #rulesOf(agent: AgentId, nowMs: number): readonly VaultRule[] {
    return this.#lastRules(agent).filter((rule) => isCurrent(rule, nowMs))
  }

  #lastRules(agent: AgentId): readonly VaultRule[] {
    return this.of(agent).at(-1)?.rules ?? []
  }

  #allOf(agent: AgentId): readonly SignedPermit[] {
    return this.all()
      .filter((permit) => permit.agent === agent)
      .sort(inOrder)
  }

  #hasEffect({ agent, after }: Permit): boolean {
    return agent !== this.#founder || (after !== undefined && this.hasCoOwners)
  }

  /** Whether this is the founder, and no permit has changed its rights. */
  #isFounderAsEver(agent: AgentId): boolean {
    return agent === this.#founder && !this.of(agent).some((permit) => this.#hasEffect(permit))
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
export function cutsAfter(
  { cuts }: Pick<Permit, 'cuts'>,
  { instance, seq }: Pick<BatchHead, 'instance' | 'seq'>,
): readonly Cut[] {
  return cuts.filter((cut) => equalBytes(cut.instance, instance) && seq <= cut.seq)
}

/** If two owners, or a restored backup, have given a number twice, the stricter permit is the last. */
function inOrder(a: SignedPermit, b: SignedPermit): number {
  const byRights = Number(isOwning(b)) - Number(isOwning(a)) || b.rules.length - a.rules.length
  return a.version - b.version || byRights || (a.name < b.name ? -1 : 1)
}
