// What the processes of the trial share: who they are, the jobs, and the notes that outlive them.

import type { AgentId } from '@myelin/identity'
import type { ClockOrder } from '../outage/scene.ts'

export const queue = 'trial'
/** With the trial's bound on jobs under way, any two workers have room for the jobs of the third. */
export const concurrency = 100

export interface Actor {
  readonly name: string
  readonly role: 'worker' | 'submitter' | 'keeper' | 'auditor'
  readonly agent: AgentId
  readonly home: string
  readonly listen: readonly string[]
}

export interface Scene {
  readonly folder: string
  readonly actors: readonly Actor[]
  /** Without `at`, each submitter keeps its own jobs. */
  readonly jobs: { readonly at?: string; readonly keyFile?: string; readonly leaseMs: number }
}

/** Jobs with lower numbers may be submitted. */
export interface Order extends ClockOrder {
  readonly upTo: number
}

/** Each as often as it stands here. The parts of the two `sampled` kinds differ between attempts. */
const kinds = [
  ...['plain', 'plain', 'plain', 'slow', 'stream', 'stream', 'saving', 'saving', 'sampled'],
  ...['sampled-saving', 'flaky', 'failing', 'refused'],
] as const

export interface Input {
  readonly number: number
  readonly kind: (typeof kinds)[number]
}

export interface Result {
  readonly fence: number
  /** All parts of the job, as the attempt knows them. */
  readonly parts: readonly string[]
}

export function inputOf(number: number): Input {
  return { number, kind: kinds[number % kinds.length] as Input['kind'] }
}

export const isCancelled = (number: number): boolean => number % 17 === 5
export const hasKey = (number: number): boolean => number % 3 !== 0

export interface Hold {
  readonly id: string
  readonly fence: number
}

/** How a reader has seen a job end. */
export interface End {
  readonly state: string
  readonly attempt: number
  readonly failures: number
  readonly losses: number
  readonly error?: string | undefined
  readonly result?: Result
  readonly worker?: AgentId
  readonly proof?: string
}

/** A line of an actor's log. It is written after what it says has happened, and before the next step. */
export type Fact =
  | { readonly is: 'started' }
  | { readonly is: 'error'; readonly text: string }
  | ({ readonly is: 'begun'; readonly checkpoint: number } & Hold)
  | ({ readonly is: 'saved'; readonly checkpoint: number } & Hold)
  | ({ readonly is: 'left'; readonly hasResult: boolean } & Hold)
  | { readonly is: 'submitting'; readonly number: number }
  | { readonly is: 'confirmed'; readonly number: number; readonly id: string }
  | { readonly is: 'cancel'; readonly id: string; readonly isCancelled: boolean }
  /** Without a value, it is a rewind. */
  | {
      readonly is: 'event'
      readonly id: string
      readonly index: number
      readonly value?: string
      readonly cursor: string
    }
  | ({ readonly is: 'end'; readonly id: string } & End)
  | { readonly is: 'counted'; readonly jobs: number }

export type Note = Fact & { readonly atMs: number }

/** One clock for all processes of a machine. */
export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000
}
