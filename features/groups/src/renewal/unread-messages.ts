// Brings the unread messages of all generations of a group to the one that is being read.

import type { Generation } from './generation.ts'

/**
 * Moves the messages of generations without a reader to the newest that has one. Without any, they go
 * where the last reader was, or to the newest.
 */
export async function gatherUnread(all: readonly Generation[]): Promise<void> {
  const open = all.filter(({ isEnding }) => !isEnding)
  const target =
    open.findLast(({ inbox }) => inbox.hasReader) ??
    open.toSorted((a, b) => a.readerNumber - b.readerNumber).at(-1)
  if (target === undefined) return
  const isSource = (one: Generation): boolean =>
    one !== target && one.inbox.size > 0 && (one.isEnding || !one.inbox.hasReader)
  for (const source of all.filter(isSource)) {
    const move = async (): Promise<void> => {
      if (!isSource(source) || target.isEnding) return
      await target.membership.persist((changes) => {
        for (const unread of source.inbox.takeAll(changes)) target.store(unread, changes)
      })
    }
    // Both have to be idle. The same order at all times prevents a deadlock.
    const [first, second] = source.id < target.id ? [source, target] : [target, source]
    await first.membership.line.run(() => second.membership.line.run(move))
  }
}
