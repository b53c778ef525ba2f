// An agent that accepts only small messages says so in its peer record, among its addresses:
// /message-bytes/65536. Senders without a session, which leave mail for it with a relay, learn the
// limit there.

import type { PeerRecord } from '@myelin/identity'

const limit = /^\/message-bytes\/(\d{1,10})$/

/** Returns the entry in a peer record that names the largest message of its agent, in bytes. */
export function messageLimitText(bytes: number): string {
  return `/message-bytes/${bytes}`
}

/** Returns undefined if the record names no limit. */
export function messageLimitOf({ addresses }: Pick<PeerRecord, 'addresses'>): number | undefined {
  const found = addresses.flatMap((address) => limit.exec(address)?.[1] ?? [])
  return found[0] === undefined ? undefined : Number(found[0])
}

/** Whether an entry in a peer record is such a limit, and not an address. */
export function isMessageLimit(address: string): boolean {
  return limit.test(address)
}
