// What `vault.clean` does, and how an owner keeps the list of what is gone whole.

import { type Clock, Mutex } from '@myelin/base'
import { batchOf, type SeenBatch } from './batches/batch.ts'
import type { DataKeys } from './batches/data-keys.ts'
import { VaultError } from './errors.ts'
import type { KeyIndex } from './keys/key-index.ts'
import { grantsMax } from './limits.ts'
import type { VaultSigner } from './ports.ts'
import type { BatchTree } from './receipts/batch-tree.ts'
import { deleteUnneeded, findGaps } from './replica/clean.ts'
import { type CleanPlan, type Copy, planCleaning } from './replica/clean-plan.ts'
import type { Checkpoint, LogGaps } from './replica/gap-list.ts'
import { isOwning } from './rights/rules.ts'
import { isAheadOf, stampAt } from './stamp.ts'

export interface VaultCleaned {
  /** Batches whose values were deleted. */
  readonly batches: number
  /** Batches that were deleted as a whole. */
  readonly removed: number
  /** Batches whose old values have stayed beside live ones, until an owner has them or can sign a checkpoint. */
  readonly kept?: number
}

export interface CleaningParts extends Copy {
  readonly keys: DataKeys
  readonly signer: VaultSigner
  readonly clock: Pick<Clock, 'wallMs'>
  readonly tree: BatchTree
  readonly index: KeyIndex
  isAtOwner(batch: SeenBatch): boolean
}

const plansMax = 8

export class Cleaning {
  readonly #parts: CleaningParts
  readonly #mutex = new Mutex()

  constructor(parts: CleaningParts) {
    this.#parts = parts
  }

  async clean(olderThanMs: number): Promise<VaultCleaned> {
    if (typeof olderThanMs !== 'number' || Number.isNaN(olderThanMs))
      throw new VaultError('VAULT_INPUT', 'pass the age of the values to delete, in milliseconds')
    const { replica, clock } = this.#parts
    const nowMs = clock.wallMs()
    // Stamps follow those of other members, whose clocks may be a little ahead.
    const newest =
      olderThanMs > 0 ? 0 : replica.logs.newestStamp((stamp) => isAheadOf(stamp, nowMs)) + 1
    const before = Math.max(newest, stampAt(Math.max(0, nowMs - olderThanMs)))
    return await this.#mutex.run(() => this.#clean(before))
  }

  /** Signs the list anew if other copies may lack a part of it, or refuse its signer. */
  async renewList({ mayLack = false } = {}): Promise<void> {
    const { replica, permissions, signer } = this.#parts
    const { gaps, checkpoints } = replica
    const isDue = (gaps.isSplit || gaps.isOrphaned) && (mayLack || !checkpoints.isPending)
    if (!isDue || !permissions.isOwner(signer.agent)) return
    const checkpoint = this.#checkpoint(false)
    if (gaps.fits(gaps.all(), checkpoint))
      replica.takeGaps(await this.#sign(gaps.all(), checkpoint))
  }

  async #clean(beforeStamp: number): Promise<VaultCleaned> {
    const { replica, store, permissions, keys, signer, index } = this.#parts
    for (let left = plansMax; left > 0; left -= 1) {
      const { corrections } = replica
      const mayList = () =>
        permissions.isOwner(signer.agent) && !keys.isEmpty && !replica.neededKey.isMissing
      const plan = await planCleaning(this.#parts, beforeStamp, mayList())
      const isOwner = mayList()
      const list = isOwner ? await this.#listOf(plan, beforeStamp) : undefined
      // A revocation in between may have brought back what the plan would delete.
      if (replica.corrections !== corrections) continue
      if (list !== undefined) replica.takeGaps(list)
      // Without the keys, it is not certain which changes their writers were permitted to make.
      const mayRemove = !keys.isEmpty || !permissions.dependOnKeys
      index.save()
      const { kept, ...cleaned } = await deleteUnneeded(this.#parts, plan, {
        mayRemove,
        // Until there is a checkpoint, only a batch that an owner has is trimmed.
        mayTrim: (batch) => replica.needsSecondFormat || (!isOwner && this.#parts.isAtOwner(batch)),
      })
      await store.shrink?.()
      return { ...cleaned, ...(kept > 0 && { kept }) }
    }
    const message = 'the changes that count have kept changing; clean the vault later'
    throw new VaultError('VAULT_STORE', message, { kind: 'recoverable' })
  }

  /** If the list gets too long, it takes only the older batches. */
  async #listOf(plan: CleanPlan, beforeStamp: number): Promise<Uint8Array | undefined> {
    const { replica, store } = this.#parts
    const positions = [...plan.keys()].sort((a, b) => a - b)
    for (let count = positions.length; count > 0; count = Math.floor(count / 2)) {
      const part = count === positions.length ? plan : withoutDeletions(plan)
      const lastPosition = positions[count - 1] ?? store.size
      const found = findGaps(this.#parts, part, { beforeStamp, lastPosition })
      if (found === undefined) break
      const checkpoint = this.#checkpoint(found.needsCheckpoint)
      if (replica.gaps.fits(found.logs, checkpoint)) return await this.#sign(found.logs, checkpoint)
    }
    return undefined
  }

  /** Undefined if a list of the first version does. */
  #checkpoint(isNeeded: boolean): Checkpoint | undefined {
    const { replica } = this.#parts
    if (!isNeeded && !replica.needsSecondFormat) return undefined
    const grants = replica.permits.batches().flatMap((stored) => {
      const isGrant = replica.permits
        .in(stored)
        .some((one) => (isOwning(one) ? one.agent !== one.by : one.keeps !== undefined))
      const batch = isGrant ? batchOf({ ...stored, headBytes: stored.head }) : undefined
      return batch?.ok ? [batch.value] : []
    })
    return { heads: replica.logs.heads(), grants: grants.slice(0, grantsMax) }
  }

  #sign(logs: readonly LogGaps[], checkpoint: Checkpoint | undefined): Promise<Uint8Array> {
    const { replica, signer, clock } = this.#parts
    return replica.gaps.sign(logs, { nowMs: clock.wallMs(), signer, checkpoint })
  }
}

/** A deletion can go only together with all other changes of its entry. */
function withoutDeletions(plan: CleanPlan): CleanPlan {
  return new Map([...plan].filter(([, { hasDeletion }]) => !hasDeletion))
}
