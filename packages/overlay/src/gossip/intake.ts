// Checks incoming messages: fast checks come first, then the signature, then the validators. Only
// messages that pass all of them are handled and passed on.

import { err, isPromise, ok, RecentMap, type Result, TokenBucket } from '@myelin/base'
import { type AgentId, agentIdOf, type BatchClaim, claimOfBatch } from '@myelin/identity'
import { decodeEnvelope } from '@myelin/wire'
import type { IntakeFault } from './gossip-fault.ts'
import type { Letter } from './letter.ts'
import { authorRate, authorsMax, batchedShare, messageLifetimeMs, validatingMax } from './limits.ts'
import type { Delivery, GossipParts, Listener, Verdict } from './ports.ts'
import type { Scores } from './scores.ts'
import { Signatures } from './signatures.ts'
import { type TopicTag, tagOf } from './topic.ts'
import type { TopicMesh } from './topic-mesh.ts'

export interface IntakeParts
  extends Pick<GossipParts, 'admits' | 'clock' | 'verify' | 'verifyApart'> {
  readonly scores: Scores
  refused(by: AgentId, fault: IntakeFault): void
  topic(tag: TopicTag): TopicMesh | undefined
  accepted(topic: TopicMesh, taken: Taken): void
}

/** A message that is being checked. */
export interface Taken extends Delivery {
  /** The bytes that are passed on. */
  readonly frame: Uint8Array
  /** The result of `markOf`. */
  readonly mark: string
  /** How much it counts for rate limits: 1 if it has its own signature. */
  readonly share: number
}

interface Author {
  readonly agent: AgentId
  readonly bucket: TokenBucket
}

export class Intake {
  readonly #parts: IntakeParts
  /**
   * The key is the bytes of the public key, because creating the text of an id takes longer than
   * all checks before the signature.
   */
  readonly #authors = new RecentMap<string, Author>(authorsMax)
  readonly #signatures: Signatures
  #validating = 0

  constructor(parts: IntakeParts) {
    this.#parts = parts
    this.#signatures = new Signatures(parts, parts.clock.monotonicMs())
  }

  /** Checks a new message. The letter must not be changed afterwards. */
  take(by: AgentId, letter: Letter, nowMs: number): Result<undefined, IntakeFault> {
    const judged = this.#judge(by, letter, nowMs)
    if (!judged.ok) return this.#blame(by, judged.fault)
    const { topic, taken, claim } = judged.value
    const signed = { envelope: taken.envelope, claim, bytes: taken.frame.length }
    const verdict = this.#signatures.check(signed, nowMs)
    if (verdict === undefined) return err('validators_busy')
    if (typeof verdict === 'boolean') return this.#verified(topic, taken, verdict)
    void this.#late(topic, taken, verdict)
    return ok(undefined)
  }

  async #late(topic: TopicMesh, taken: Taken, verdict: Promise<boolean>): Promise<void> {
    const late = this.#verified(topic, taken, await verdict)
    if (!late.ok) this.#parts.refused(taken.by, late.fault)
  }

  #judge(
    by: AgentId,
    letter: Letter,
    nowMs: number,
  ): Result<{ topic: TopicMesh; taken: Taken; claim: BatchClaim | undefined }, IntakeFault> {
    const { clock, admits, scores } = this.#parts
    const { id, mark, frame, envelope: encoded, batched } = letter
    const read = decodeEnvelope(encoded)
    if (!read.ok) return read
    const envelope = read.value
    const topic = this.#parts.topic(tagOf(envelope.to))
    if (topic === undefined) return err('topic_unknown')
    if (Math.abs(clock.wallMs() - envelope.timestampMs) > messageLifetimeMs)
      return err('message_stale')
    const author = this.#author(envelope.from, nowMs).agent
    if (admits?.(author) === false) return err('author_refused')
    const claim = batched && claimOfBatch(envelope, batched)
    const share = this.#signatures.isKnown(claim) ? batchedShare : 1
    // The peer was charged for a message of a batch, but the signature of a new batch costs more.
    const isDue = claim !== undefined && share === 1
    if (isDue && !scores.mayTalk(by, nowMs, 1 - batchedShare)) return err('peer_rate')
    if (!topic.bucket.take(share, nowMs)) return err('topic_rate')
    return ok({ topic, claim, taken: { id, envelope, author, encoded, by, frame, mark, share } })
  }

  #verified(topic: TopicMesh, taken: Taken, isGenuine: boolean): Result<undefined, IntakeFault> {
    if (!isGenuine) return this.#blame(taken.by, 'envelope_signature')
    // This comes last: before the signature is verified, the message may be forged in the author's
    // name.
    const nowMs = this.#parts.clock.monotonicMs()
    const { bucket } = this.#author(taken.envelope.from, nowMs)
    return bucket.take(taken.share, nowMs) ? this.#validate(topic, taken) : err('author_rate')
  }

  /** A peer is held responsible if it passes on what it should have refused itself. */
  #blame(by: AgentId, fault: IntakeFault): Result<undefined, IntakeFault> {
    const { scores, clock } = this.#parts
    const nowMs = clock.monotonicMs()
    if (fault === 'message_stale') scores.offended(by, nowMs)
    else if (fault.startsWith('envelope_')) scores.broughtFalse(by, nowMs)
    return err(fault)
  }

  #author(publicKey: Uint8Array, nowMs: number): Author {
    const { buffer, byteOffset, byteLength } = publicKey
    const key = Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
    const make = () => ({ agent: agentIdOf(publicKey), bucket: new TokenBucket(authorRate, nowMs) })
    return this.#authors.take(key, make)
  }

  #validate(topic: TopicMesh, taken: Taken): Result<undefined, IntakeFault> {
    if (this.#validating >= validatingMax) return err('validators_busy')
    const verdicts: Promise<Verdict>[] = []
    for (const { validate } of topic.listeners) {
      const verdict = verdictOf(validate, taken)
      if (isPromise(verdict)) verdicts.push(verdict)
      else if (verdict !== 'accept') return this.#refuse(taken, verdict)
    }
    if (verdicts.length === 0) this.#parts.accepted(topic, taken)
    else void this.#wait(topic, taken, verdicts)
    return ok(undefined)
  }

  async #wait(
    topic: TopicMesh,
    taken: Taken,
    verdicts: readonly Promise<Verdict>[],
  ): Promise<void> {
    this.#validating += 1
    const all = await Promise.all(verdicts)
    this.#validating -= 1
    const refusal = all.find((verdict) => verdict !== 'accept')
    if (refusal === undefined) this.#parts.accepted(topic, taken)
    else this.#refuse(taken, refusal)
  }

  #refuse({ by }: Delivery, verdict: Verdict): Result<undefined, IntakeFault> {
    const { scores, clock } = this.#parts
    if (verdict === 'reject') scores.broughtFalse(by, clock.monotonicMs())
    return verdict === 'reject' ? err('message_rejected') : ok(undefined)
  }
}

/** A validator that fails has not said that the message is wrong. An author can make it fail. */
function verdictOf(validate: Listener['validate'], taken: Taken): Verdict | Promise<Verdict> {
  try {
    const verdict = validate?.(taken) ?? 'accept'
    return isPromise(verdict) ? verdict.catch((): Verdict => 'ignore') : verdict
  } catch {
    return 'ignore'
  }
}
