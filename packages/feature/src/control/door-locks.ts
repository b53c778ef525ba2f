// The locks that a program at the door holds, by their numbers on its connection. The feature that
// gives them enters them here, so that writes of any feature can require them.

import { NodeError } from '@myelin/base'
import { type CallBasics, perConnection } from './methods.ts'

export interface HeldLock {
  /** Throws if the lock may be lost, or was released. */
  assertHeld(): void
}

export const doorLocksOf = perConnection(() => new Map<number, HeldLock>())

/** The option `lock` for the parameter of a call. Throws `NODE_CLUSTER` if the program has no such lock. */
export function lockOption(
  number: number | undefined,
  call: Pick<CallBasics, 'connection'>,
): { readonly lock?: HeldLock } {
  if (number === undefined) return {}
  const lock = doorLocksOf(call).get(number)
  if (lock !== undefined) return { lock }
  throw new NodeError('NODE_CLUSTER', `the lock ${number} is lost, or was released`, {
    reason: 'lock_lost',
  })
}
