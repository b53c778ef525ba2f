// The notes of the released version that a member may lack, and notes that came twice (docs/guides/encrypted-groups.md#delivery-guarantee).

import { authorOf, bornMsOf, type Deed, type Ledger } from '../ledger.ts'
import type { StormScene } from '../scene.ts'

/** Returns a test of whether a note may be missing at a member. Ask it once for each. */
export function noteExcuses(
  ledger: Ledger,
  { agents }: StormScene,
): (note: Deed, member: string) => boolean {
  const heard = ledger.rows('heard').filter(({ kind }) => kind === 'note')
  const [losses, joined] = [ledger.rows('losses'), ledger.rows('joined')]
  const gaps = ledger.rows('unreadable')
  /** Each gap stands for one note. */
  const takeGap = (note: Deed, member: string) => {
    const author = agents.find(({ name }) => name === authorOf(note.item))?.agent
    const index = gaps.findIndex(
      ({ by, from, epoch }) => by === member && from === author && epoch === note.epoch,
    )
    return index >= 0 && gaps.splice(index, 1).length > 0
  }
  const wasForLostKeys = ({ item, ms, epoch = Infinity }: Deed, member: string) =>
    losses.some(({ name, lostMs }) => {
      const back = joined.find((row) => row.name === member && row.ms > lostMs)
      if (name !== member || epoch >= (back?.epoch ?? 0)) return false
      // Such notes come in order, so the lost machine cannot have read a later one.
      const read = heard.filter((row) => row.by === member && row.ms < lostMs)
      return !read.some((row) => authorOf(row.item) === authorOf(item) && bornMsOf(row.item) > ms)
    })
  return (note, member) =>
    note.isReleased === true && (takeGap(note, member) || wasForLostKeys(note, member))
}

/** Only a restart or a restore may bring a note again. */
export function checkRepeats(ledger: Ledger): string[] {
  const heard = ledger.rows('heard').filter(({ kind }) => kind === 'note')
  const same = Map.groupBy(heard, ({ item, by, lifeMs }) => `${item} ${by} ${lifeMs}`)
  return [...same.values()].flatMap(([, again]) =>
    again === undefined ? [] : [`${again.by} has read the note ${again.item} twice`],
  )
}
