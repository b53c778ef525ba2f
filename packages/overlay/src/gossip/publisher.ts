// Signs the messages that an agent publishes. A single message is signed at once. Messages that
// follow closely are signed together, so that each member verifies one signature for all of them.
// They wait for each other for 2 ms at most.

import type { Clock, Timer } from '@myelin/base'
import {
  type AgentSigner,
  type BatchedEnvelope,
  batchEnvelopesMax,
  sealBatch,
  sealEnvelope,
} from '@myelin/identity'
import type { Message } from '@myelin/wire'
import type { Gossip } from './gossip.ts'
import { batchBytesMax, batchWaitMs } from './limits.ts'
import { tagOf } from './topic.ts'

/** The parts of a publisher. */
export interface PublisherParts {
  readonly clock: Clock
  readonly gossip: Pick<Gossip, 'publish' | 'reach'>
  readonly signer: AgentSigner
}

/** Signs and publishes messages. */
export class Publisher implements Disposable {
  readonly #parts: PublisherParts
  #waiting: Message[] = []
  #bytes = 0
  #lastMs = Number.NEGATIVE_INFINITY
  #timer: Timer | undefined

  constructor(parts: PublisherParts) {
    this.#parts = parts
  }

  /**
   * Sends a message to the topic in its `to`, in the order of the calls. Returns the number of
   * peers to which it is sent at once.
   */
  publish(message: Message): number {
    const { clock, gossip } = this.#parts
    const isAlone = clock.monotonicMs() - this.#lastMs >= batchWaitMs
    this.#lastMs = clock.monotonicMs()
    if (this.#waiting.length === 0 && isAlone) return this.#send([message])
    // The payload is copied, because the caller may change it.
    this.#waiting.push({ ...message, payload: new Uint8Array(message.payload) })
    this.#bytes += message.payload.length
    const count = gossip.reach(tagOf(message.to))
    if (this.#waiting.length >= batchEnvelopesMax || this.#bytes >= batchBytesMax) this.#flush()
    else this.#timer ??= clock.setTimer(batchWaitMs, () => this.#flush(), { keepsAlive: true })
    return count
  }

  /** Sends the waiting messages. */
  [Symbol.dispose](): void {
    this.#flush()
  }

  #flush(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    const messages = this.#waiting
    this.#waiting = []
    this.#bytes = 0
    this.#send(messages)
  }

  /** Returns the number of peers that got the last message. */
  #send(messages: readonly Message[]): number {
    const { clock, gossip, signer } = this.#parts
    const sealed: readonly (Partial<BatchedEnvelope> & Pick<BatchedEnvelope, 'envelope'>)[] =
      messages.length > 1
        ? sealBatch(messages, signer)
        : messages.map((message) => ({ envelope: sealEnvelope(message, signer) }))
    let count = 0
    for (const [i, { to }] of messages.entries()) {
      const { envelope, proof } = sealed[i] as (typeof sealed)[number]
      count = gossip.publish(tagOf(to), envelope, proof)
    }
    // Signing and sending a batch may take longer than messages wait, but the next message still
    // follows closely.
    this.#lastMs = clock.monotonicMs()
    return count
  }
}
