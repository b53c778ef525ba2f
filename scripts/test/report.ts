// What a run prints: its progress and each failure while it runs, then the slowest files, the skips and the counts.

import type { BatchListener } from './batch.ts'
import type { Citation, TestResult } from './events.ts'
import { skipLines } from './skips.ts'

const progressMs = { terminal: 500, log: 15_000 } as const
const slowestCount = 5
const slowestMsMin = 1_000

export class Report implements BatchListener {
  results: TestResult[] = []
  citations: Citation[] = []
  readonly fileMs = new Map<string, number>()
  readonly running = new Set<{ readonly name: string }>()
  /** The failures of files that have passed at their second try. */
  readonly #flaky: TestResult[] = []
  readonly #filesCount: number
  readonly #beganMs = performance.now()
  readonly #isTerminal = process.stdout.isTTY === true
  readonly #timer: NodeJS.Timeout

  constructor(filesCount: number) {
    this.#filesCount = filesCount
    const everyMs = this.#isTerminal ? progressMs.terminal : progressMs.log
    this.#timer = setInterval(() => this.#showProgress(), everyMs)
  }

  result(result: TestResult): void {
    this.results.push(result)
    if (result.outcome !== 'failed') return
    this.say(`\nFAILED ${nameOf(result)}\n${result.detail.replace(/^/gm, '    ')}\n`)
  }

  cited(citation: Citation): void {
    this.citations.push(citation)
  }

  fileEnded(file: string, ms: number): void {
    this.fileMs.set(file, ms)
  }

  /** Says how the rounds have gone so far, and counts the files anew. */
  beginRound(name: string): void {
    this.say(`${name}, after ${this.with('failed').length} failures`)
    this.fileMs.clear()
  }

  /** The results of `runAgain` take the place of those of the file. Resolves to whether it has passed. */
  async retry(file: string, runAgain: () => Promise<unknown>): Promise<boolean> {
    const failures = () => this.with('failed').filter((result) => result.file === file)
    const first = failures()
    this.say(`running ${file} once more, alone`)
    this.results = this.results.filter((result) => result.file !== file)
    this.citations = this.citations.filter((citation) => citation.file !== file)
    await runAgain()
    // A test that gives up at its second try has not passed.
    const skipped = this.with('skipped').filter((result) => result.file === file)
    this.results.push(...first.filter(({ title }) => skipped.some((one) => one.title === title)))
    if (failures().length > 0) return false
    this.#flaky.push(...first)
    return true
  }

  say(text: string): void {
    console.log(this.#isTerminal ? `\r\x1b[K${text}` : text)
  }

  with(outcome: TestResult['outcome']): readonly TestResult[] {
    return this.results.filter((result) => result.outcome === outcome)
  }

  /** The last line has the counts alone, for the programs that read it. */
  close(notes: readonly string[]): void {
    clearInterval(this.#timer)
    const slowest = [...this.fileMs]
      .filter(([, ms]) => ms >= slowestMsMin)
      .sort(([, one], [, other]) => other - one)
      .slice(0, slowestCount)
    for (const [file, ms] of slowest) this.say(`slowest: ${(ms / 1000).toFixed(1)} s ${file}`)
    for (const line of skipLines(this.with('skipped').map(({ detail }) => detail))) this.say(line)
    for (const failure of this.#flaky) this.say(`flaky: ${nameOf(failure)}`)
    for (const failure of this.with('failed')) this.say(failureLine(failure))
    for (const note of notes) this.say(note)
    this.say(`took ${this.#seconds()} s`)
    if (this.#filesCount > 0) this.say(this.#counts())
  }

  #showProgress(): void {
    const [passed, failed] = [this.with('passed').length, this.with('failed').length]
    const files = `${this.fileMs.size} of ${this.#filesCount} files`
    const line = `${this.#seconds()} s: ${files}, ${passed} ok, ${failed} not; ${[...this.running].map(({ name }) => name).join(', ')}`
    if (!this.#isTerminal) console.log(line)
    else process.stdout.write(`\r\x1b[K${line.slice(0, (process.stdout.columns || 80) - 1)}`)
  }

  #counts(): string {
    const outcomes = ['passed', 'failed', 'skipped'] as const
    return outcomes.map((outcome) => `${this.with(outcome).length} ${outcome}`).join(', ')
  }

  #seconds(): number {
    return Math.round((performance.now() - this.#beganMs) / 1000)
  }
}

export function failureLine(result: TestResult): string {
  return `failed: ${nameOf(result)}`
}

function nameOf({ file, title }: TestResult): string {
  return title === '' ? file : `${file} › ${title}`
}
