// The failures of steps and children in one run, until they are stored. One is final if the handler awaits
// it and goes on. One that it has not awaited lasts over the sleeps of its attempt, so that no wake-up
// repeats the step. In every other case, the next attempt tries again.

import type { NewEntry } from '../journal.ts'
import { encodeField } from '../rpc/fields.ts'
import { failureField, outcomeField, type StoredOutcome, type UnawaitedFailure } from './entries.ts'

export class RunFailures {
  /** The names of those that are stored for good. */
  readonly final: Set<string> = new Set()
  readonly #earlier: ReadonlyMap<string, StoredOutcome>
  readonly #unawaited = new Map<string, StoredOutcome>()
  readonly #awaited: { readonly name: string; readonly outcome: StoredOutcome }[] = []
  /** The unawaited ones that a sleep has stored. */
  readonly #kept = new Set<string>()

  /** `earlier` has those that earlier runs of the attempt have not awaited. */
  constructor(earlier: ReadonlyMap<string, StoredOutcome>) {
    this.#earlier = earlier
  }

  /** Whether another attempt would try something again that this run has seen fail. */
  get hasPending(): boolean {
    return this.#unawaited.size + this.#earlier.size > 0
  }

  add(name: string, outcome: StoredOutcome): void {
    this.#unawaited.set(name, outcome)
  }

  observe(name: string): void {
    const outcome = this.#unawaited.get(name) ?? this.#earlier.get(name)
    this.#unawaited.delete(name)
    if (outcome !== undefined) this.#awaited.push({ name, outcome })
  }

  /** What to store when the handler goes on. */
  takeCaught(): readonly NewEntry[] {
    return this.#awaited.splice(0).map(({ name, outcome }) => {
      if (outcome.fault !== undefined) this.final.add(name)
      return outcomeEntry(name, outcome)
    })
  }

  /** What to store before a sleep, so that no failed step runs again. */
  keepAll(attempt: number): readonly NewEntry[] {
    const fresh = [...this.#unawaited].filter(([name]) => !this.#kept.has(name))
    for (const [name] of fresh) this.#kept.add(name)
    const unawaited = fresh.map(([name, outcome]) => failureEntry(name, { attempt, outcome }))
    return [...this.takeCaught(), ...unawaited]
  }

  /** What to store so that each runs again, with all its attempts, whose failure is not final. */
  dropAll(attempt: number): readonly NewEntry[] {
    const awaited = this.#awaited.map(({ name }) => name)
    const names = new Set([...this.#earlier.keys(), ...this.#unawaited.keys(), ...awaited])
    return Array.from(names, (name) => failureEntry(name, { attempt, outcome: undefined }))
  }
}

function failureEntry(name: string, failure: UnawaitedFailure): NewEntry {
  return { kind: 'failure', name, data: encodeField(failureField, failure) }
}

export function outcomeEntry(name: string, outcome: StoredOutcome): NewEntry {
  return { kind: 'outcome', name, data: encodeField(outcomeField, outcome) }
}
