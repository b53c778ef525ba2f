// Whether the message of a sender may end a wait. The agent of the worker decides that.

import type { SenderQuery } from '../backend.ts'
import type { RunHost, RunTerms } from './run-journal.ts'

export function acceptsSender(
  terms: Pick<RunTerms, 'mayAnswer'>,
  { lease, reports }: Pick<RunHost, 'lease' | 'reports'>,
  query: SenderQuery,
): Promise<boolean> {
  return lease.acceptsSender?.(query) ?? reports.insist(() => terms.mayAnswer(lease, query))
}
