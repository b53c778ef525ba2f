// Notes that came twice (docs/guides/messages/encrypted-groups.md#delivery-guarantee).

import type { Ledger } from '../ledger.ts'

/** Only a restart or a restore may bring a note again. */
export function checkRepeats(ledger: Ledger): string[] {
  const heard = ledger.rows('heard').filter(({ kind }) => kind === 'note')
  const same = Map.groupBy(heard, ({ item, by, lifeMs }) => `${item} ${by} ${lifeMs}`)
  return [...same.values()].flatMap(([, again]) =>
    again === undefined ? [] : [`${again.by} has read the note ${again.item} twice`],
  )
}
