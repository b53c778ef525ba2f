// Bounds what one connection asks NATS for at once. The server drops a client for which more than
// `max_pending` waits, 64 MiB by default, or which does not read that within `write_deadline`.

import { kib, mib } from '@myelin/base'

/** A pull of messages of any size ends at so many bytes. A message of the default `max_payload` fits. */
export const pullBytesMax: number = mib + 4 * kib
const downloadBytesMax = 16 * pullBytesMax

interface Waiting {
  readonly bytes: number
  start(): void
}

export class Downloads {
  readonly #waiting: Waiting[] = []
  #bytes = 0

  /** Calls `ask`, whose answer has at most so many bytes, when earlier answers leave room for it. */
  async run<Answer>(bytes: number, ask: () => Promise<Answer>): Promise<Answer> {
    if (this.#waiting.length === 0 && this.#hasRoom(bytes)) this.#bytes += bytes
    else await new Promise<void>((start) => this.#waiting.push({ bytes, start }))
    try {
      return await ask()
    } finally {
      this.#bytes -= bytes
      for (
        let next = this.#waiting[0];
        next && this.#hasRoom(next.bytes);
        next = this.#waiting[0]
      ) {
        this.#waiting.shift()
        this.#bytes += next.bytes
        next.start()
      }
    }
  }

  #hasRoom(bytes: number): boolean {
    return this.#bytes === 0 || this.#bytes + bytes <= downloadBytesMax
  }
}
