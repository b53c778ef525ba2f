// Yields the parts of stored steps again. They go where they were, also if steps have streamed at the
// same time, so that they equal the stored parts and readers get nothing twice (attempt-reports.ts).
// Where that cannot be, as after a step that was cut off, readers get a rewind.

import type { AttemptReports } from '../attempt-reports.ts'
import type { Output } from './entries.ts'

type Part = Output['parts'][number] & Pick<Output, 'fence'>

export class ReplayedParts {
  readonly #reports: () => Pick<AttemptReports, 'add' | 'nextIndex'>
  readonly #checkpointAt: number
  /** The next one last. */
  readonly #pending: Part[] = []

  /** The run begins behind the parts before `checkpointAt`. */
  constructor(reports: () => Pick<AttemptReports, 'add' | 'nextIndex'>, checkpointAt: number) {
    this.#reports = reports
    this.#checkpointAt = checkpointAt
  }

  /** The handler has called a stored step. */
  begin({ fence, checkpointAt, parts }: Output): void {
    if (checkpointAt < this.#checkpointAt) return
    for (const part of parts)
      if (part.index >= this.#checkpointAt) this.#pending.push({ ...part, fence })
    this.#pending.sort((a, b) => b.fence - a.fence || b.index - a.index)
  }

  /** The handler gets the outcome of that step. */
  end({ fence, parts }: Output): void {
    const last = parts.at(-1)?.index ?? 0
    this.#addWhile((part) => (part.fence - fence || part.index - last) <= 0)
  }

  /** Call it before the handler itself yields a part. */
  catchUp(): void {
    this.#addWhile(({ index }) => index <= this.#reports().nextIndex)
  }

  flush(): void {
    this.#addWhile(() => true)
  }

  #addWhile(isDue: (part: Part) => boolean): void {
    for (let part = this.#pending.at(-1); part && isDue(part); part = this.#pending.at(-1)) {
      this.#pending.pop()
      this.#reports().add(part.value)
    }
  }
}
