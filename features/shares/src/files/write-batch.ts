// Joins short writes to a link, since each write costs about as much as a small file.

import { batchBytes } from '../limits.ts'
import type { Link } from '../link.ts'

export class WriteBatch {
  readonly #link: Link
  readonly #parts: Buffer[] = []
  #bytes = 0

  constructor(link: Link) {
    this.#link = link
  }

  /** Adds a line of the protocol, after the bytes that it is about. */
  async add(line: object, before: Buffer = Buffer.alloc(0)): Promise<void> {
    const text = Buffer.from(`${JSON.stringify(line)}\n`)
    this.#parts.push(before, text)
    this.#bytes += before.length + text.length
    if (this.#bytes >= batchBytes) await this.flush()
  }

  async flush(): Promise<void> {
    if (this.#bytes === 0) return
    this.#bytes = 0
    await this.#link.write(Buffer.concat(this.#parts.splice(0)))
  }
}
