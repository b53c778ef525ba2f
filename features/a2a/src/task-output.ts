// The values of a handler as one artifact of its task, one for one. Each update stores the whole
// task again, so parts are gathered, and for longer the more the task has grown.

import { Part } from '@a2a-js/sdk'
import type { Timer } from '@myelin/base'
import { partOf } from './job-parts.ts'
import { gatherBytesPerMs, gatherMsMin, taskBytesMax } from './limits.ts'
import { textPart } from './part-text.ts'
import type { TaskHandle } from './turn.ts'

/** An event of `job.events()`. */
export type OutputEvent = { readonly index: number; readonly cursor: string } & (
  | { readonly kind: 'part'; readonly value: unknown }
  | { readonly kind: 'rewind' }
)

export class TaskOutput implements Disposable {
  readonly parts: Part[]
  /** Where the next event of the job is. */
  cursor: string | undefined
  readonly #task: TaskHandle
  readonly #artifactId: string
  /** The parts that the task has, if all of them still count. */
  #stored: number | undefined
  #bytes: number
  #updates: number
  #timer: Timer | undefined

  constructor(task: TaskHandle, artifactId: string) {
    const stored = task.book.get(task.id)
    const parts = stored?.task.artifacts.find((one) => one.artifactId === artifactId)?.parts ?? []
    const [count, cursor] = task.book.database.marked(`output ${task.id}`)?.value.split(' ') ?? []
    // After a crash between an update and its cursor, the job is read from its beginning.
    const isInStep = Number(count ?? 0) === parts.length
    this.#task = task
    this.#artifactId = artifactId
    this.parts = isInStep ? parts : []
    this.cursor = isInStep ? cursor : undefined
    this.#stored = isInStep ? parts.length : undefined
    this.#bytes = bytesOf(this.parts)
    this.#updates = stored?.last ?? 0
  }

  /** Throws if the parts are too large for a task, as `add` does. */
  take(event: OutputEvent): void {
    if (event.kind === 'part') this.add(event.value)
    else {
      this.#bytes -= bytesOf(this.parts.splice(event.index))
      if (event.index < (this.#stored ?? 0)) this.#stored = undefined
      this.#storeSoon()
    }
    this.cursor = event.cursor
  }

  add(value: unknown): void {
    const part = partOf(value)
    const bytes = this.#bytes + bytesOf([part])
    if (bytes > taskBytesMax)
      throw new RangeError(`the output has more than ${taskBytesMax} bytes as JSON`)
    this.parts.push(part)
    this.#bytes = bytes
    this.#storeSoon()
  }

  #storeSoon(): void {
    const waitMs = Math.max(gatherMsMin, this.#bytes / gatherBytesPerMs, this.#updates ** 2 / 1000)
    this.#timer ??= this.#task.book.clock.setTimer(Math.ceil(waitMs), () => {
      try {
        this.store(false)
      } catch {
        // The parts stay here. The last update stores them, or fails the task.
      }
    })
  }

  store(isLast: boolean): void {
    this[Symbol.dispose]()
    const { book, id } = this.#task
    if (this.#stored === this.parts.length || !book.database.isOpen) return
    const news = this.parts.slice(this.#stored)
    // An artifact has at least one part, also when a later attempt has taken all of them back.
    const parts = news.length === 0 ? [textPart('')] : news
    const isMore = (this.#stored ?? 0) > 0
    const artifactId = this.#artifactId
    this.#task.artifact({ artifactId, name: artifactId, parts, isMore, isLast })
    this.#stored = this.parts.length
    this.#updates += 1
    book.database.mark(`output ${id}`, {
      task: id,
      value: `${this.#stored} ${this.cursor ?? ''}`.trim(),
    })
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}

function bytesOf(parts: readonly Part[]): number {
  return parts.reduce((sum, part) => sum + Buffer.byteLength(JSON.stringify(Part.toJSON(part))), 0)
}
