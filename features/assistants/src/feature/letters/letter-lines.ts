// How a stored letter is shown to an assistant or to the owner.

import type { LetterLine, LetterText, SentLetter } from '../../assistant.ts'
import { describeChanges, frameLetter } from '../../framing.ts'
import type { Letter, LetterContent } from '../../letter.ts'
import { firstLine } from '../../plain-text.ts'
import type { Directory } from '../directory/directory.ts'
import { addressOf } from '../directory/recipients.ts'
import type { WrittenLetter } from '../storage/stored-letter.ts'

/** The characters of the reason why a letter waits or was refused. */
export const noteLengthMax = 300

export function letterLine(directory: Directory, letter: Letter, cursor: number): LetterLine {
  const { id, from, subject, text, choices, thread, replyTo, sentMs } = letter
  const { otherOwner } = directory.viewOf(from)
  return {
    id,
    cursor,
    from: addressOf(directory, from),
    ...(otherOwner === undefined ? {} : { otherOwner }),
    isHuman: from.isHuman,
    subject: firstLine(subject ?? text),
    sentMs,
    thread,
    ...(replyTo === undefined ? {} : { replyTo }),
    isQuestion: choices !== undefined,
  }
}

export function letterText(
  directory: Directory,
  letter: Letter,
  {
    cursor,
    ...options
  }: { readonly cursor: number; readonly nowMs: number; readonly note?: string },
): LetterText {
  const framed = frameLetter(letter, { ...options, ...directory.viewOf(letter.from) })
  return {
    ...letterLine(directory, letter, cursor),
    framed,
    text: letter.text,
    ...changesOf(letter),
  }
}

export function changesOf(content: LetterContent): Pick<LetterText, 'changes'> {
  const changes = describeChanges(content)
  return changes === undefined ? {} : { changes }
}

export function describeWritten({ id, address, state, note }: WrittenLetter): SentLetter {
  return {
    id,
    to: address,
    state,
    ...(note === '' ? {} : { note: firstLine(note, noteLengthMax) }),
  }
}
