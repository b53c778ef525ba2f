// Entries among the addresses of a peer record that are no addresses of its agent.

import { isMessageLimit } from './message-limit.ts'
import { parseRelayAddress } from './relay-address.ts'

/** The agent wants its mail through mixes only. */
export const onlyMixesEntry = '/only/mix'
/** The agent wants to be called behind its web site only. */
export const onlyCamouflagedEntry = '/only/htx'

/** Whether an entry is a term, such as a limit. */
export function isRecordTerm(entry: string): boolean {
  return entry.startsWith('/only/') || isMessageLimit(entry)
}

/** Whether the agent of a record can be called at this entry. */
export function isCallable(entry: string): boolean {
  return !isRecordTerm(entry) && parseRelayAddress(entry) === undefined
}
