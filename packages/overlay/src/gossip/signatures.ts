// Verifies the signatures of messages, once for each batch. If many arrive at the same time, other
// threads verify them. They answer later, but do not delay this one.

import { TokenBucket } from '@myelin/base'
import { type BatchClaim, VerifiedBatches, verifyEnvelope } from '@myelin/identity'
import type { Envelope } from '@myelin/wire'
import { verifiedBatchesMax, verifiedHere, verifyingBytesMax, verifyingMax } from './limits.ts'
import type { GossipParts } from './ports.ts'

export interface SignedEnvelope {
  readonly envelope: Envelope
  /** Set if it was signed together with others. */
  readonly claim: BatchClaim | undefined
  /** The memory that it needs while it waits. */
  readonly bytes: number
}

export class Signatures {
  readonly #parts: Pick<GossipParts, 'verify' | 'verifyApart'>
  readonly #batches = new VerifiedBatches(verifiedBatchesMax)
  /** The signatures that this thread verifies itself. */
  readonly #here: TokenBucket
  #held = 0
  #heldBytes = 0

  constructor(parts: Pick<GossipParts, 'verify' | 'verifyApart'>, nowMs: number) {
    this.#parts = parts
    this.#here = new TokenBucket(verifiedHere, nowMs)
  }

  /** Whether a verified batch proves the message, so that no signature has to be verified. */
  isKnown(claim: BatchClaim | undefined): boolean {
    return claim !== undefined && this.#batches.knows(claim)
  }

  /**
   * Returns undefined if too many messages are waiting. `claim` is set for an envelope of a batch.
   * Both must not change until there is an answer.
   */
  check(
    { envelope, claim, bytes }: SignedEnvelope,
    nowMs: number,
  ): boolean | Promise<boolean> | undefined {
    const { verify = verifyEnvelope, verifyApart } = this.#parts
    if (this.isKnown(claim) || verifyApart === undefined || this.#here.take(1, nowMs))
      return claim === undefined ? verify(envelope) : this.#batches.check(claim)
    if (this.#held >= verifyingMax || this.#heldBytes + bytes > verifyingBytesMax) return undefined
    return this.#hold(
      bytes,
      claim === undefined ? verifyApart(envelope) : this.#batches.checkApart(claim),
    )
  }

  async #hold(bytes: number, verdict: Promise<boolean>): Promise<boolean> {
    this.#held += 1
    this.#heldBytes += bytes
    const isGenuine = await verdict
    this.#held -= 1
    this.#heldBytes -= bytes
    return isGenuine
  }
}
