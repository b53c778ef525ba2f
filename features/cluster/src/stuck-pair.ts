// Two voters of which one has lost its log elect no leader. The roll call tells them so. Pure.

import type { CoreStatus } from './cluster-status.ts'
import type { RollAnswer } from './roll-frames.ts'

export interface StuckPair {
  readonly lost: string
  readonly whole: string
}

export function isPair({ members: { voters } }: CoreStatus, one: string, other: string): boolean {
  return voters.length === 2 && voters.includes(one) && voters.includes(other)
}

/** The members in a log that was restored may be out of date, so those of the other one count. */
export function stuckPairOf(
  id: string,
  status: CoreStatus,
  answers: ReadonlyMap<string, RollAnswer>,
): StuckPair | undefined {
  for (const [other, answer] of answers) {
    if (status.isRecovering === answer.isRecovering) continue
    if (status.isRecovering && answer.isPair) return { lost: id, whole: other }
    if (answer.isRecovering && isPair(status, id, other)) return { lost: other, whole: id }
  }
  return undefined
}
