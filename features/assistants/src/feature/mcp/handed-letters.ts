// Letters that went to a client in an answer. They count as shown when the client has gone on: it
// calls again, or it is still there some time later. If it dies before that, the letters stay unread
// and the next session gets them with a note.

import type { Clock, Timer } from '@myelin/base'
import type { Assistant } from '../../assistant.ts'

const confirmMs = 2000

export class HandedLetters implements Disposable {
  readonly #clock: Clock
  #waiting: string[] = []
  #timer: Timer | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The letters stay unread if `cancelled` aborts before the client has gone on. */
  add(assistant: Assistant, ids: readonly string[], cancelled?: AbortSignal): void {
    if (ids.length === 0 || cancelled?.aborted) return
    const takeBack = () => {
      this.#waiting = this.#waiting.filter((id) => !ids.includes(id))
    }
    cancelled?.addEventListener('abort', takeBack, { once: true })
    this.#waiting.push(...ids)
    this.#timer?.cancel()
    this.#timer = this.#clock.setTimer(
      confirmMs,
      () => void this.confirm(assistant).catch(() => {}),
    )
  }

  async confirm(assistant: Assistant): Promise<void> {
    this.#timer?.cancel()
    const ids = this.#waiting
    this.#waiting = []
    for (const id of ids)
      await assistant.shown([id]).catch((error: unknown) => {
        // The person may have refused its owner meanwhile, which is no fault of the next call.
        if (Object(error).code !== 'ASSISTANT_UNKNOWN') throw error
      })
  }

  /** The client has gone, so it is unknown whether it has used the last answer. */
  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#waiting = []
  }
}
