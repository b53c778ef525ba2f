// Runs test files in one process, and watches it. A test that does not end is stopped and fails by its name, and the files
// behind it get a new process. What the process prints is shown only beside a failure.

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Child } from './child.ts'
import type { Citation, TestEvent, TestPlace, TestResult } from './events.ts'
import { type Pace, Watchdog } from './pace.ts'
import { hasSlowTests } from './tiers.ts'

/**
 * Which tests of a file run: all, or those that are not tagged `slow`. The slow ones never run alone, because node:test drops
 * whole suites without a word when it has to look for a tag inside them.
 */
export type Part = 'all' | 'quick'

export interface Batch {
  readonly files: readonly string[]
  readonly part: Part
  /** All of its tests have the time of a slow one. */
  readonly isLong: boolean
  /** The recorded time of its longest file. */
  readonly longestMs?: number
}

export interface BatchListener {
  result(result: TestResult): void
  cited(citation: Citation): void
  fileEnded(file: string, ms: number): void
}

/**
 * Before `Pace` stretches them. A test has longer than `eventually()`, which can say what it waited for.
 * A connection of QUIC whose goodbye is lost keeps its process for more than ten seconds.
 */
export const limitsMs = { test: 40_000, slowTest: 300_000, exit: 30_000 } as const

/** A test may take this many times the recorded time of its file before it counts as hanging. */
const headroom = 4
const noTest = 0

const filters: Readonly<Record<Part, readonly string[]>> = {
  all: [],
  quick: ['--experimental-test-tag-filter=not slow'],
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
  /** By the numbers of the tests; `noTest` for what a file does outside of them. */
  readonly #watchdog: Watchdog<number>
  readonly #running = new Map<number, TestPlace & { hasSubtests: boolean }>()
  readonly #filesWithResults = new Set<string>()
  /** For each file that has ended, what was open then. */
  readonly #open: (readonly string[])[] = []
  #file: string
  #fileBeganMs = performance.now()
  #hasFailed = false
  #stopped: { readonly id: number; readonly afterMs: number } | undefined

  constructor(batch: Batch, parts: BatchParts) {
    this.#batch = batch
    this.#listener = parts.listener
    this.#limitsMs = parts.limitsMs ?? limitsMs
    this.#file = batch.files[0] ?? ''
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
    this.#watchdog = new Watchdog(parts.pace, (id, afterMs) => {
      this.#stopped = { id, afterMs }
      this.#child.stop()
    })
    this.#watchdog.allow(noTest, limitsMs.test)
  }

  /** Resolves to the files that have not begun. */
  async run(): Promise<readonly string[]> {
    using _ = this.#watchdog
    const code = await this.#child.ended
    const { files, part } = this.#batch
    const endedCount = this.#open.length
    if (endedCount < files.length) this.#failUnfinished(code)
    else if (this.#stopped)
      this.#fail({ file: this.#fileThatHolds(), title: '' }, this.#whatHolds())
    else if (code !== 0 && !this.#hasFailed)
      this.#fail(
        // Any of the files may be the cause, so a second try of the last one would prove nothing.
        { file: files.length > 1 ? `${files[0]} and others` : this.#file, title: '' },
        `The process of ${files.join(', ')} ended with ${code}, although no test failed.`,
      )
    else
      for (const file of files.filter((one) => !this.#filesWithResults.has(one)))
        if (part === 'all' || !hasSlowTests(file))
          this.#fail({ file, title: '' }, 'It has no test.')
    return files.slice(endedCount + 1)
  }

  #hear(event: TestEvent): void {
    if (event.kind === 'file-began') {
      this.#file = event.file
      this.#fileBeganMs = performance.now()
      this.#watchdog.allow(noTest, limitsMs.test)
    } else if (event.kind === 'began') this.#began(event)
    else if (event.kind === 'ended') {
      this.#running.delete(event.id)
      this.#watchdog.release(event.id)
      if (this.#running.size === 0) this.#watchdog.allow(noTest, limitsMs.test)
    } else if (event.kind === 'cited') this.#listener.cited(event)
    else if (event.kind === 'file-ended') {
      this.#open.push(event.open)
      this.#listener.fileEnded(event.file, performance.now() - this.#fileBeganMs)
      this.#watchdog.allow(noTest, this.#limitsMs.exit)
    } else if (event.outcome === 'failed') this.#fail(event, event.detail)
    else {
      this.#filesWithResults.add(event.file)
      this.#listener.result(event)
    }
  }

  /** Each test has a limit of its own. One that consists of subtests has the time of a slow one for all of them. */
  #began({ id, file, title, isSlow }: Extract<TestEvent, { kind: 'began' }>): void {
    const { slowTest } = this.#limitsMs
    const { longestMs = 0 } = this.#batch
    const test = Math.max(this.#limitsMs.test, Math.min(slowTest, headroom * longestMs))
    for (const [number, other] of this.#running) {
      if (other.hasSubtests || !title.startsWith(`${other.title} > `)) continue
      other.hasSubtests = true
      this.#watchdog.allow(number, slowTest)
    }
    this.#running.set(id, { file, title, hasSubtests: false })
    this.#watchdog.release(noTest)
    this.#watchdog.allow(id, isSlow || this.#batch.isLong ? slowTest : test)
  }

  #failUnfinished(code: number | string): void {
    const stopped = this.#stopped
    const test = stopped ? this.#running.get(stopped.id) : [...this.#running.values()].at(-1)
    const why = stopped
      ? `It did not end, and was stopped after ${Math.round(stopped.afterMs / 1000)} s.`
      : `Its process ended with ${code}.`
    this.#fail({ file: this.#file, title: test?.title ?? '' }, why)
    this.#listener.fileEnded(this.#file, performance.now() - this.#fileBeganMs)
  }

  #fail(test: TestPlace, why: string): void {
    this.#hasFailed = true
    this.#filesWithResults.add(test.file)
    const output = this.#child.takeOutput()
    const detail = output === '' ? why : `${why}\nThe process printed:\n${output}`
    this.#listener.result({ ms: 0, isSlow: false, ...test, outcome: 'failed', detail })
  }

  /** The file since which something has been open all the time. */
  #fileThatHolds(): string {
    const lastClean = this.#open.findLastIndex((open) => holding(open).length === 0)
    return this.#batch.files[lastClean + 1] ?? this.#file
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
