// Chooses the mails that are read or removed together.

import type { Mail, ReadLimits } from '../mailbox/ports.ts'

/** Groups entries, which are sorted by number, into runs without a gap. */
export function* runsOf<Item>(
  sorted: readonly Item[],
  numberOf: (item: Item) => number,
): Generator<readonly Item[]> {
  let start = 0
  for (let end = 1; end <= sorted.length; end += 1) {
    const next = sorted[end]
    if (next !== undefined && numberOf(next) <= numberOf(sorted[end - 1] as Item) + 1) continue
    yield sorted.slice(start, end)
    start = end
  }
}

/** Takes as many as the limits allow, but at least one. */
export function takeWithin<Kept extends Mail>(
  mails: Iterable<Kept>,
  { messagesMax, bytesMax }: ReadLimits,
): readonly Kept[] {
  const taken: Kept[] = []
  let bytes = 0
  for (const mail of mails) {
    bytes += mail.payload.length
    if (taken.length > 0 && bytes > bytesMax) break
    taken.push(mail)
    if (taken.length >= messagesMax) break
  }
  return taken
}
