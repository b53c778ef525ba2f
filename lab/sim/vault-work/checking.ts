// What the checks of a history share.

import type { Ledger } from './ledger.ts'
import type { Team } from './team.ts'

export interface Checking {
  readonly ledger: Ledger
  readonly team: Team
  /** Throws a violation. Details follow a colon. */
  must(condition: boolean, what: string): void
  count(fact: string): void
}
