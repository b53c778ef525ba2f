// Runs test files in one process, and watches it. A test that does not end is stopped and fails by its name, and the files
// behind it get a new process. What the process prints is shown only beside a failure.

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Child } from './child.ts'
import type { Citation, TestEvent, TestPlace, TestResult } from './events.ts'
import { type Pace, Watchdog } from './pace.ts'

/** Which tests of a file run: all, those tagged `slow`, or the others. */
export type Part = 'all' | 'quick' | 'slow'

export interface Batch {
  readonly files: readonly string[]
  readonly part: Part
  /** All of its tests have the time of a slow one. */
  readonly isLong: boolean
}

export interface BatchListener {
  result(result: TestResult): void
  cited(citation: Citation): void
  fileEnded(file: string, ms: number): void
}

/** Before `Pace` stretches them. A test has longer than `eventually()`, which can say what it waited for. */
export const limitsMs = { test: 40_000, slowTest: 300_000, exit: 10_000 } as const

const filters: Readonly<Record<Part, readonly string[]>> = {
  all: [],
  quick: ['--experimental-test-tag-filter=not slow'],
  slow: ['--experimental-test-tag-filter=slow'],
}

export interface BatchParts {
  readonly pace: Pace
  readonly listener: BatchListener
  readonly limitsMs?: Readonly<Record<keyof typeof limitsMs, number>>
}

export async function runBatch(batch: Batch, parts: BatchParts): Promise<void> {
  let { files } = batch
  while (files.length > 0) files = await new BatchProcess({ ...batch, files }, parts).run()
}

class BatchProcess {
  readonly #batch: Batch
  readonly #listener: BatchListener
  readonly #limitsMs: Readonly<Record<keyof typeof limitsMs, number>>
  readonly #child: Child
  readonly #watchdog: Watchdog
  /** For each file that has ended, what was open then. */
  readonly #open: (readonly string[])[] = []
  #test: TestPlace
  #fileBeganMs = performance.now()
  #hasFailed = false
  #stoppedAfterMs: number | undefined

  constructor(batch: Batch, parts: BatchParts) {
    this.#batch = batch
    this.#listener = parts.listener
    this.#limitsMs = parts.limitsMs ?? limitsMs
    this.#test = { file: batch.files[0] ?? '', title: '' }
    const command = [
      process.execPath,
      '--conditions=@myelin/source',
      '--disable-warning=ExperimentalWarning',
      `--test-reporter=${pathToFileURL(join(import.meta.dirname, 'reporter.ts'))}`,
      ...filters[batch.part],
      join(import.meta.dirname, 'host.ts'),
      ...batch.files,
    ]
    this.#child = new Child(command, {
      environment: { TEST_SLOWNESS: parts.pace.slowness.toFixed(1) },
      onEventLine: (line) => this.#hear(JSON.parse(line) as TestEvent),
    })
    this.#watchdog = new Watchdog(parts.pace, (afterMs) => {
      this.#stoppedAfterMs = afterMs
      this.#child.stop()
    })
    this.#watchdog.allow(limitsMs.test)
  }

  /** Resolves to the files that have not begun. */
  async run(): Promise<readonly string[]> {
    using _ = this.#watchdog
    const code = await this.#child.ended
    const { files } = this.#batch
    const seconds = this.#stoppedAfterMs && `${Math.round(this.#stoppedAfterMs / 1000)} s`
    if (this.#open.length < files.length) {
      const how = seconds ? `did not end, and was stopped after ${seconds}` : `ended with ${code}`
      this.#fail(this.#test, `${seconds ? 'It' : 'Its process'} ${how}.`)
      this.#listener.fileEnded(this.#test.file, performance.now() - this.#fileBeganMs)
    } else if (seconds) this.#fail({ file: this.#fileThatHolds(), title: '' }, this.#whatHolds())
    else if (code !== 0 && !this.#hasFailed)
      this.#fail(
        { file: this.#test.file, title: '' },
        `The process of ${files.join(', ')} ended with ${code}, although no test failed.`,
      )
    return files.slice(this.#open.length + 1)
  }

  #hear(event: TestEvent): void {
    if (event.kind === 'began') {
      this.#test = { file: event.file, title: event.title }
      const isLong = event.isSlow || this.#batch.isLong
      this.#watchdog.allow(isLong ? this.#limitsMs.slowTest : this.#limitsMs.test)
    } else if (event.kind === 'cited') this.#listener.cited(event)
    else if (event.kind === 'file-ended') {
      this.#open.push(event.open)
      this.#listener.fileEnded(event.file, performance.now() - this.#fileBeganMs)
      this.#fileBeganMs = performance.now()
      if (this.#open.length === this.#batch.files.length) this.#watchdog.allow(this.#limitsMs.exit)
    } else if (event.outcome === 'failed') this.#fail(event, event.detail)
    else this.#listener.result(event)
  }

  #fail(test: TestPlace, why: string): void {
    this.#hasFailed = true
    const output = this.#child.takeOutput()
    const detail = output === '' ? why : `${why}\nThe process printed:\n${output}`
    this.#listener.result({ ms: 0, isSlow: false, ...test, outcome: 'failed', detail })
  }

  /** The file since which something has been open all the time. */
  #fileThatHolds(): string {
    const lastClean = this.#open.findLastIndex((open) => holding(open).length === 0)
    return this.#batch.files[lastClean + 1] ?? this.#test.file
  }

  #whatHolds(): string {
    const kinds = [...new Set(holding(this.#open.at(-1) ?? []))].join(', ') || 'a thread'
    return `Its tests ended, but its process did not, and was stopped. Still open: ${kinds}.`
  }
}

/** The standard streams are pipes, and hold nothing. */
function holding(open: readonly string[]): readonly string[] {
  return open.filter((kind) => kind !== 'PipeWrap' && kind !== 'CloseReq')
}
