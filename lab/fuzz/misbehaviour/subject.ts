// One part of the agent, as the test of misbehaviour sees it.

import { describeError } from '@myelin/base'
import { eventually } from '@myelin/testkit'
import type { Liar, Scene } from './scene.ts'

/** Sends one input. It is not awaited, and may be refused or throw. */
export type Send = (liar: Liar) => unknown

export interface Generator {
  /** What it tries, as `targets.ts` names it, such as `message vault-parcel` or `tool who`. */
  readonly target: string
  /** How often it is chosen, compared to others. Expensive inputs have less. */
  readonly weight: number
  readonly send: Send
}

export interface Subject {
  readonly generators: readonly Generator[]
  /** Called once the scene is set, and after each restart of the agent. */
  start?(): Promise<void>
  /** What the agent and its friends do while the lies arrive. It is not awaited. */
  work?(): unknown
  /** Rejects if the feature does not work any more, or if a liar has changed what it may not. */
  check?(): Promise<void>
}

/** Puts a feature to use. */
export type OpenSubject = (scene: Scene) => Promise<Subject>

/** How long an input may wait for its answer. */
export const answerMs = 1000
/** How long a check waits for something that has to happen. */
export const checkMs = 20_000

export const some = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8)

/** Repeats `attempt` until it resolves. Honest agents need a moment after a restart. */
export async function inTheEnd<Value>(what: string, attempt: () => Promise<Value>): Promise<Value> {
  // An open circuit hides the failures that have opened it, so the last one of each kind is kept.
  const reasons = new Map<unknown, string>()
  const settled = () =>
    attempt().then(
      (value) => ({ value }),
      (error) => {
        reasons.set(error?.code, describeError(error))
      },
    )
  const outcome = await eventually(settled, { withinMs: checkMs, everyMs: 50 }).catch(() => {})
  if (outcome !== undefined) return outcome.value
  throw new Error(`${what} does not work: ${[...reasons.values()].join('; ') || 'it did not end'}`)
}
