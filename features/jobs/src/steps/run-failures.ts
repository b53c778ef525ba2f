// The failures of steps and children in one run, until they are stored. One is final if the handler awaits
// it and goes on. One that it has not awaited lasts over the sleeps of its attempt, so that no wake-up
// repeats the step. In every other case, the next attempt tries again.

import type { NewEntry } from '../backend.ts'
import { encodeField } from '../rpc/fields.ts'
import { failureField, outcomeField, type StoredOutcome, type UnawaitedFailure } from './entries.ts'

export class RunFailures {
  readonly #earlier: ReadonlyMap<string, StoredOutcome>
  readonly #unawaited = new Map<string, StoredOutcome>()
  readonly #awaited: NewEntry[] = []

  /** `earlier` has those that earlier runs of the attempt have not awaited. */
  constructor(earlier: ReadonlyMap<string, StoredOutcome>) {
    this.#earlier = earlier
  }

  add(name: string, outcome: StoredOutcome): void {
    this.#unawaited.set(name, outcome)
  }

  observe(name: string): void {
    const outcome = this.#unawaited.get(name) ?? this.#earlier.get(name)
    this.#unawaited.delete(name)
    if (outcome !== undefined) this.#awaited.push(outcomeEntry(name, outcome))
  }

  /** What to store when the handler goes on. */
  takeCaught(): readonly NewEntry[] {
    return this.#awaited.splice(0)
  }

  /** What to store before a sleep, so that no failed step runs again. */
  keepAll(attempt: number): readonly NewEntry[] {
    const unawaited = Array.from(this.#unawaited, ([name, outcome]) =>
      failureEntry(name, { attempt, outcome }),
    )
    return [...this.takeCaught(), ...unawaited]
  }

  /** What to store so that each runs again whose failure is not final. */
  dropAll(attempt: number): readonly NewEntry[] {
    return Array.from(this.#earlier.keys(), (name) =>
      failureEntry(name, { attempt, outcome: undefined }),
    )
  }
}

function failureEntry(name: string, failure: UnawaitedFailure): NewEntry {
  return { kind: 'failure', name, data: encodeField(failureField, failure) }
}

export function outcomeEntry(name: string, outcome: StoredOutcome): NewEntry {
  return { kind: 'outcome', name, data: encodeField(outcomeField, outcome) }
}
