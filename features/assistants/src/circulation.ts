// Stops assistants that keep each other busy. Each letter tells how many letters led to it, so a
// circle of any length is found. When a limit is reached, the letter waits until a person agrees.

import { chainLettersMax, hopsMax, pairLettersMax } from './limits.ts'

export interface Circulation {
  /** The letters that led to this one. */
  readonly hops: number
  /** The letters of its chain that have left this machine since a person last agreed. */
  readonly chainLetters: number
  /** The letters from its author to its recipient in the last minutes. */
  readonly pairLetters: number
}

export type CirculationLimit = 'hops' | 'chain' | 'pair'

/** Returns the limit that the next letter would exceed; undefined if it may leave. */
export function limitOf({
  hops,
  chainLetters,
  pairLetters,
}: Circulation): CirculationLimit | undefined {
  if (hops >= hopsMax) return 'hops'
  if (chainLetters >= chainLettersMax) return 'chain'
  return pairLetters >= pairLettersMax ? 'pair' : undefined
}

/** What the person is told. */
export const limitReasons: Readonly<Record<CirculationLimit, string>> = {
  hops: `${hopsMax} letters followed from each other without a person`,
  chain: `one letter led to ${chainLettersMax} others`,
  pair: `${pairLettersMax} letters between the same two within minutes`,
}
