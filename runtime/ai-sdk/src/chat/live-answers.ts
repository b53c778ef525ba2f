// The answers that this process is writing. Pages get their chunks from here, because a commit for each token would
// cost more than the token. A crash loses nothing by that: the next run makes the chunks again from the stored steps.

import { EventEmitter } from 'node:events'
import type { UIMessageChunk } from 'ai'

/** One run of a turn's handler. */
export interface LiveAnswer {
  /** Differs between the runs of a turn. */
  readonly fence: number
  readonly chunks: UIMessageChunk[]
  /** Makes the chunks so far parts of the job, and resolves with the number of its parts. */
  flush(): Promise<number>
}

export class LiveAnswers {
  readonly #running = new Map<string, LiveAnswer>()
  readonly #news = new EventEmitter().setMaxListeners(0)

  of(turn: string): LiveAnswer | undefined {
    return this.#running.get(turn)
  }

  begin(turn: string, answer: LiveAnswer): Disposable {
    this.#running.set(turn, answer)
    return {
      [Symbol.dispose]: () => void (this.of(turn) === answer && this.#running.delete(turn)),
    }
  }

  add(turn: string, answer: LiveAnswer, chunk: UIMessageChunk): void {
    answer.chunks.push(chunk)
    if (this.of(turn) === answer) this.#news.emit(turn, answer)
  }

  /** Calls `listener` when the present run of a turn has another chunk. */
  watch(turn: string, listener: (answer: LiveAnswer) => void): Disposable {
    this.#news.on(turn, listener)
    return { [Symbol.dispose]: () => void this.#news.off(turn, listener) }
  }
}
