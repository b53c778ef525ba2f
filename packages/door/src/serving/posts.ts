// Messages that the program sends without waiting for an answer. Those that arrive together and have
// the same type and peer are sent together, which costs a fraction of as many single messages.

import type { DoorFrame } from '../protocol/door-frame.ts'
import { doorBatchBytesMax } from '../protocol/limits.ts'
import type { NarrowedAgent } from './narrowed-agent.ts'

interface Batch {
  readonly peer: string
  readonly type: string
  readonly messages: ReturnType<NarrowedAgent['batch']>
  bytes: number
}

interface PostsParts {
  readonly agent: NarrowedAgent
  /** Called when messages have been sent, or have failed, with the length of their frames. */
  done(bytes: number): void
  failed(error: unknown, about: { readonly peer: string; readonly type: string }): void
}

export class Posts {
  readonly #parts: PostsParts
  #batch: Batch | undefined

  constructor(parts: PostsParts) {
    this.#parts = parts
  }

  add({ peer, type, payload, bytes }: DoorFrame): void {
    const { agent, done, failed } = this.#parts
    let batch = this.#batch
    const isFull = batch !== undefined && batch.bytes + bytes > doorBatchBytesMax
    if (isFull || batch?.type !== type || batch.peer !== peer) {
      this.flush()
      batch = undefined
    }
    try {
      batch ??= { peer, type, messages: agent.batch(peer, type), bytes: 0 }
      batch.messages.add(payload)
      batch.bytes += bytes
      this.#batch = batch
    } catch (error) {
      done(bytes)
      failed(error, { peer, type })
    }
  }

  /** Call this before anything that has to stay behind the messages, and when no more are at hand. */
  flush(): void {
    const batch = this.#batch
    if (batch === undefined) return
    this.#batch = undefined
    const { done, failed } = this.#parts
    batch.messages.send().then(
      () => done(batch.bytes),
      (error) => {
        done(batch.bytes)
        failed(error, batch)
      },
    )
  }
}
