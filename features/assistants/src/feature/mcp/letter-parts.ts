// Cuts a framed letter into parts that clients pass on whole. The cuts depend only on the text, so a
// part is the same in every call. What is said about a part stands outside the frame.

import { utf8Length } from '@myelin/base'
import type { LetterText } from '../../assistant.ts'
import { quoteMark, splitFrame } from '../../framing.ts'
import { letterPartBytesMax } from '../../limits.ts'

interface Piece {
  readonly lines: string[]
  /** Its last line goes on in the next piece. */
  isOpen: boolean
}

/** A letter that fits is its only part. */
export function letterParts({ framed, changes }: Pick<LetterText, 'framed' | 'changes'>): string[] {
  const { head, body } = splitFrame(framed)
  const pieces = cut(body)
  if (pieces.length === 1) return [framed]
  const shortHead = [...head.slice(0, 1), ...(changes === undefined ? [] : [changes])]
  return pieces.map(({ lines, isOpen }, index) =>
    [
      ...(index === 0 ? head : shortHead),
      ...lines,
      `End of part ${index + 1} of ${pieces.length}.${isOpen ? ' Its last line goes on in the next part.' : ''}`,
    ].join('\n'),
  )
}

/** Cuts between lines, and within a line only if that is longer than a part. */
function cut(lines: readonly string[]): Piece[] {
  const pieces: Piece[] = []
  let room = 0
  for (const line of lines) {
    const stretches = stretchesOf(line)
    for (const [index, stretch] of stretches.entries()) {
      const bytes = utf8Length(stretch) + 1
      if (bytes > room || index > 0) {
        pieces.push({ lines: [], isOpen: false })
        room = letterPartBytesMax
      }
      const piece = pieces.at(-1) as Piece
      piece.lines.push(stretch)
      piece.isOpen = index < stretches.length - 1
      room -= bytes
    }
  }
  return pieces
}

/** Each stretch begins with the mark, and ends between two characters. */
function stretchesOf(line: string): string[] {
  if (utf8Length(line) < letterPartBytesMax) return [line]
  const room = new Uint8Array(letterPartBytesMax - quoteMark.length - 1)
  const stretches: string[] = []
  for (let rest = line.slice(quoteMark.length); rest !== ''; ) {
    const { read } = new TextEncoder().encodeInto(rest, room)
    stretches.push(quoteMark + rest.slice(0, read))
    rest = rest.slice(read)
  }
  return stretches
}
