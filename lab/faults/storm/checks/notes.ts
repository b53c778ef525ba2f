// The notes that a member of the group may lack (docs/guides/encrypted-groups.md#delivery-guarantee).

import { authorOf, type Deed, type Ledger } from '../ledger.ts'
import type { StormScene } from '../scene.ts'

/** Returns a test of whether a note may be missing at a member. Ask it once for each. */
export function noteExcuses(
  ledger: Ledger,
  { agents }: StormScene,
): (note: Deed, member: string) => boolean {
  const notes = ledger.rows('did').filter(({ kind }) => kind === 'note')
  const [losses, joined] = [ledger.rows('losses'), ledger.rows('joined')]
  const gaps = ledger.rows('unreadable')
  const removals = ledger.rows('leaving').map(({ name }) => ({ name, lostMs: Infinity }))
  // An author that is lost or removed cannot resend its last notes, which it had reported as unconfirmed.
  const unconfirmed = new Set(
    [...losses, ...removals].flatMap(({ name, lostMs }) => {
      const own = notes.filter(({ item, ms }) => authorOf(item) === name && ms < lostMs)
      const first = Math.max(0, own.length - (own.at(-1)?.unconfirmed ?? 0))
      return own.slice(first).map(({ item }) => item)
    }),
  )
  /** Each gap stands for one note. */
  const takeGap = (note: Deed, member: string) => {
    const author = agents.find(({ name }) => name === authorOf(note.item))?.agent
    const index = gaps.findIndex(
      ({ by, from, epoch }) => by === member && from === author && epoch === note.epoch,
    )
    return index >= 0 && gaps.splice(index, 1).length > 0
  }
  const wasForLostKeys = ({ ms, epoch = Infinity }: Deed, member: string) =>
    losses.some(({ name, backupMs, lostMs }) => {
      const back = joined.find((row) => row.name === member && row.ms > lostMs)
      return name === member && ms > backupMs && epoch < (back?.epoch ?? 0)
    })
  return (note, member) => {
    if (note.kind !== 'note') return false
    if (note.unconfirmed !== undefined) return unconfirmed.has(note.item)
    return takeGap(note, member) || wasForLostKeys(note, member)
  }
}
