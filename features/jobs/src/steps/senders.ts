// Whether the message of a sender may end a wait. The agent of the worker decides that.

import type { SenderQuery } from '../backend.ts'
import type { RunHost, RunTerms } from './run-journal.ts'

export function acceptsSender(
  terms: Pick<RunTerms, 'mayAnswer'>,
  { lease, reports }: Pick<RunHost, 'lease' | 'reports'>,
  query: SenderQuery,
): Promise<boolean> {
  if (lease.acceptsSender !== undefined) return lease.acceptsSender(query)
  const { sender, isNamed, wasTaken } = query
  const wasAdmitted = wasTaken || lease.admits === undefined
  const isAllowed = (): boolean => terms.mayAnswer(sender, { isNamed, wasAdmitted, id: lease.id })
  return reports.insist(async () => (await lease.admits?.(sender, isAllowed)) ?? isAllowed())
}
