// Bounds the bytes of expired mail, of which the mailbox limits only the number. Other dead letters
// are never deleted: they take the room of new mail.

import { type DeadLetter, isExpiredLetter } from '@myelin/mail'

/** The numbers of the letters that have to go: again and again, the oldest of the peer with the most bytes. */
export function lettersBeyond(letters: readonly DeadLetter[], bytesMax: number): number[] {
  const peers = new Map<string, { readonly letters: DeadLetter[]; bytes: number }>()
  let total = 0
  for (const letter of letters.filter(isExpiredLetter)) {
    const own = peers.get(letter.peer) ?? { letters: [], bytes: 0 }
    peers.set(letter.peer, own)
    own.letters.push(letter)
    own.bytes += letter.mail.payload.length
    total += letter.mail.payload.length
  }
  const beyond: number[] = []
  while (total > bytesMax) {
    const most = [...peers.values()].reduce((one, other) => (other.bytes > one.bytes ? other : one))
    const { number, mail } = most.letters.shift() as DeadLetter
    most.bytes -= mail.payload.length
    total -= mail.payload.length
    beyond.push(number)
  }
  return beyond
}
