// What `vault.sync` does: it calls the members, and waits until this copy has what they have, and they
// have what this copy had at the call.

import { type Clock, equalBytes, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { keyOf, type SeenBatch } from '../batches/batch.ts'
import { VaultError } from '../errors.ts'
import { connectMs, syncPauseMs } from '../limits.ts'
import type { SyncGoal, VaultSynced } from '../ports.ts'
import type { Vault } from '../vault.ts'
import type { VaultNetwork } from './network.ts'
import type { Parcel } from './parcel.ts'

export interface SyncCallsParts {
  readonly vault: Vault
  readonly clock: Clock
  readonly network: VaultNetwork
  members(): readonly AgentId[]
  /** Resolves with where the logs of a connected member end; with undefined if it has no copy. */
  askEnds(member: AgentId): Promise<Parcel | undefined>
  /** Where they ended by the member's last parcel or letter. */
  endsOf(member: AgentId): readonly SeenBatch[] | undefined
  compare(member: AgentId): Promise<void>
  askByMail(): void
}

export class SyncCalls {
  readonly #parts: SyncCallsParts
  readonly #waiting = new Set<() => void>()
  readonly #closing = new AbortController()

  constructor(parts: SyncCallsParts) {
    this.#parts = parts
  }

  async sync({
    heads = [],
    copies = 0,
    except,
    timeoutMs,
    signal: given,
  }: SyncGoal): Promise<VaultSynced> {
    const { vault, clock, endsOf, askByMail } = this.#parts
    const signal = AbortSignal.any([this.#closing.signal, ...(given ? [given] : [])])
    signal.throwIfAborted()
    const members = () => this.#parts.members().filter((member) => member !== except)
    if (copies !== 'all' && copies > members().length && !vault.isAwaitingContent) {
      const message = `${copies} other members cannot have the changes, because the vault has ${members().length}`
      throw new VaultError('VAULT_INPUT', message, { kind: 'usage' })
    }
    const ours = vault.replica.logs.heads()
    const [reached, startMs] = [new Set<AgentId>(), clock.monotonicMs()]
    const isDone = () => {
      const having = members().filter((one) => reached.has(one) || includes(endsOf(one), ours))
      const wanted = copies === 'all' ? members().length : copies
      return having.length >= wanted && vault.lacks.hasAll(heads)
    }
    const call = async (member: AgentId) => {
      if (await this.#reach(member, ours, signal)) reached.add(member)
    }
    for (let round = 0; ; round += 1) {
      const called = members().filter(
        (member) => !reached.has(member) || !vault.lacks.hasAll(heads),
      )
      const ended = Promise.all(called.map(call)).then(
        () => {},
        () => {},
      )
      await this.#until(() => false, { signal, ended, timeoutMs })
      if (timeoutMs !== undefined && clock.monotonicMs() - startMs >= timeoutMs) break
      // What has just arrived may name further members.
      if (members().some((member) => !reached.has(member) && !called.includes(member))) continue
      if (isDone()) break
      if (round === 0) askByMail()
      if (await this.#until(isDone, { signal, timeoutMs: syncPauseMs(round) })) break
    }
    await vault.settled()
    const unreached = members().filter((member) => !reached.has(member))
    return { reached: members().filter((member) => reached.has(member)), unreached }
  }

  /** Call this after each parcel. */
  changed(): void {
    for (const wake of this.#waiting) wake()
  }

  close(): void {
    this.#closing.abort(new VaultError('VAULT_STORE', 'the vault is closed'))
  }

  async #reach(member: AgentId, ours: readonly SeenBatch[], signal: AbortSignal): Promise<boolean> {
    const { vault, network, clock, askEnds, endsOf, compare } = this.#parts
    try {
      if (!network.isConnected(member)) await this.#connect(member, signal)
      if (!network.isConnected(member)) return false
      const timeoutMs = connectMs + (network.outageMs ?? 0)
      const deadline = { clock, signal, timeoutMs, progress: () => vault.size, what: 'the member' }
      const theirs = await withDeadline(askEnds(member), deadline)
      if (theirs === undefined) return false
      const isEqual = () => vault.lacks.hasAll(theirs.heads) && includes(endsOf(member), ours)
      // A comparison that is in progress may have had its last answer.
      if (theirs.gapsNumber !== vault.replica.gaps.number) {
        const ended = compare(member).then(() => compare(member))
        await this.#until(() => false, { signal, ended })
      }
      for (let left = 2; left > 0 && !isEqual(); left -= 1)
        await this.#until(isEqual, { signal, ended: compare(member) })
      return isEqual()
    } catch {
      signal.throwIfAborted()
      return false
    }
  }

  async #connect(member: AgentId, signal: AbortSignal): Promise<void> {
    const { network, clock } = this.#parts
    if (network.connect === undefined) return
    const ended = new AbortController()
    const deadline = { clock, signal, timeoutMs: connectMs, what: 'the call' }
    await withDeadline(network.connect(member, ended.signal), deadline).finally(() => ended.abort())
  }

  /** Resolves with whether the condition holds: as soon as it does, or after the time, or with `ended`. */
  async #until(
    holds: () => boolean,
    limits: { signal: AbortSignal; timeoutMs?: number | undefined; ended?: Promise<void> },
  ): Promise<boolean> {
    const { signal, timeoutMs, ended } = limits
    const { clock } = this.#parts
    const { promise, resolve } = Promise.withResolvers<void>()
    const wake = () => void (holds() && resolve())
    const timer =
      timeoutMs === undefined ? undefined : clock.setTimer(timeoutMs, resolve, { keepsAlive: true })
    this.#waiting.add(wake)
    void ended?.then(resolve)
    try {
      await withDeadline(promise, { clock, signal, what: 'the sync' })
    } finally {
      timer?.cancel()
      this.#waiting.delete(wake)
    }
    return holds()
  }
}

/** Whether a copy whose logs have these ends has the batches `wanted`. */
export function includes(
  ends: readonly SeenBatch[] | undefined,
  wanted: readonly SeenBatch[],
): boolean {
  const logs = Map.groupBy(ends ?? [], keyOf)
  const has = (head: SeenBatch) => (end: SeenBatch) =>
    end.seq > head.seq || equalBytes(end.id, head.id.subarray(0, end.id.length))
  return ends !== undefined && wanted.every((head) => logs.get(keyOf(head))?.some(has(head)))
}
