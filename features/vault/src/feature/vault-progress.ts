// How far a copy is in step with the others: when it last had all that a member has, and whether it
// still holds back after a restore, because it may not know of a revocation.

import { type Clock, describeError, type Logger, utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { rmSync, statSync } from '#platform/feature'
import type { VaultStore } from '../ports.ts'

export interface VaultProgressParts {
  readonly self: AgentId
  owners(): readonly AgentId[]
  readonly store: VaultStore
  readonly clock: Clock
  readonly logger: Logger
  /** The file by which a restore has marked this copy. */
  readonly restoreMark: string | undefined
  /** The other agents that may have a copy. */
  members(): readonly AgentId[]
  /** Called when the copy stops holding back. */
  resumed(): void
}

const comparedRecord = 'compared'
/** The time of a comparison is stored at most so often. */
const storeMs = 3_600_000

export class VaultProgress {
  /** Undefined if no comparison is known. */
  comparedMs: number | undefined
  readonly #parts: VaultProgressParts
  /** The members with which a restored copy has caught up. */
  readonly #met = new Set<AgentId>()
  #restoreMark: string | undefined
  #storedMs: number

  constructor(parts: VaultProgressParts) {
    this.#parts = parts
    this.#restoreMark = parts.restoreMark
    const stored = parts.store.record(comparedRecord)
    this.#storedMs = Number(stored && utf8Decode(stored)) || 0
    if (this.#storedMs > 0) this.comparedMs = this.#storedMs
  }

  get isHeld(): boolean {
    return this.#restoreMark !== undefined
  }

  /** One of several owners may have been removed since the backup. */
  withholdsFrom(agent: AgentId): boolean {
    return this.isHeld && this.#parts.owners().some((owner) => owner !== agent)
  }

  /** Whom a restored copy still has to meet. Empty if only its owner can end the wait. */
  awaited(): readonly AgentId[] {
    const { self, owners, members } = this.#parts
    if (!owners().includes(self)) return owners().filter((owner) => !this.#met.has(owner))
    // A member's word on its own revocation is worth nothing.
    return members().length < 2 ? [] : members().filter((member) => !this.#met.has(member))
  }

  /** Call this when the copy has all that a member has, or had when it wrote a mail. */
  caughtUp(member: AgentId, writtenMs?: number): void {
    const { self, owners, store, clock, logger, members } = this.#parts
    const nowMs = Math.floor(clock.wallMs())
    this.comparedMs = nowMs
    if (Math.abs(nowMs - this.#storedMs) >= storeMs) {
      this.#storedMs = nowMs
      store.write(() => store.keepRecord(comparedRecord, utf8Encode(String(nowMs))))
    }
    if (this.#restoreMark === undefined) return
    // A mail from before the restore says nothing about the revocations since.
    const restoredMs = statSync(this.#restoreMark, { throwIfNoEntry: false })?.mtimeMs ?? 0
    if (writtenMs !== undefined && writtenMs < restoredMs) return
    this.#met.add(member)
    const hasMetAll = this.#met.size > 1 && members().every((one) => this.#met.has(one))
    if (owners().includes(self) ? hasMetAll : this.awaited().length === 0)
      this.resume().catch((error) =>
        logger.log('warn', 'vault-not-resumed', { reason: describeError(error) }),
      )
  }

  async resume(): Promise<void> {
    // A revocation that has just arrived must outlast a crash if the end of the wait does.
    await this.#parts.store.settled()
    if (this.#restoreMark === undefined) return
    rmSync(this.#restoreMark, { force: true })
    this.#restoreMark = undefined
    this.#parts.resumed()
  }
}
