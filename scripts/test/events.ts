// What a process of tests tells the runner: one line of JSON for each event, on a descriptor of its own, so that what the
// tests print cannot be mistaken for it.

import { writeSync } from 'node:fs'

export const eventsDescriptor = 3

/** A test is known by its file and its title, with the titles of its suites in front. */
export interface TestPlace {
  readonly file: string
  /** Empty for the file as a whole. */
  readonly title: string
}

export interface TestResult extends TestPlace {
  readonly outcome: 'passed' | 'failed' | 'skipped'
  /** The error of a failure, or the reason of a skip. */
  readonly detail: string
  readonly ms: number
  readonly isSlow: boolean
}

export interface Citation extends TestPlace {
  readonly rows: readonly string[]
}

export type TestEvent =
  | { readonly kind: 'file-began'; readonly file: string }
  | ({ readonly kind: 'began'; readonly id: number; readonly isSlow: boolean } & TestPlace)
  | { readonly kind: 'ended'; readonly id: number }
  | ({ readonly kind: 'result' } & TestResult)
  | ({ readonly kind: 'cited' } & Citation)
  /** `open`: the timers, sockets and processes that would keep the process alive. */
  | { readonly kind: 'file-ended'; readonly file: string; readonly open: readonly string[] }

/** Written at once: the next thing that the process does may be an endless loop. */
export function tell(event: TestEvent): void {
  writeSync(eventsDescriptor, `${JSON.stringify(event)}\n`)
}
