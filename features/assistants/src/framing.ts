// How a letter is shown to a model. A model cannot be trusted to see where a letter ends and who
// wrote it, unless the text itself cannot imitate this frame. So each line of the text begins with
// a mark, and characters that a person does not see, or that a program could take for a command,
// are removed. The reader is told of each such change, outside the frame.

import type { AgentId } from '@myelin/identity'
import { suggestName } from './address.ts'
import type { Letter, LetterContent } from './letter.ts'
import { displayText, firstLine, plainText } from './plain-text.ts'

/** Begins each line of a text that another agent has written. */
export const quoteMark = '| '
/** The characters of a subject or a choice, which is as many as its bytes may be. */
const fieldLengthMax = 200

/** Plain text in which each line begins with the mark for the words of others. */
export function frameText(written: string): string {
  return quote(plainText(written))
}

/** Tells another owner from the own one, and from others who have chosen the same name. */
export function describeOtherOwner(owner: AgentId): string {
  return `another owner, key ${owner.slice(-8)}`
}

/** How the machine that shows a letter sees its author. */
export interface AuthorView {
  /** Set if the author's owner is not that of this machine. */
  readonly otherOwner?: AgentId | undefined
  /** What the author's machine is called in addresses here. */
  readonly machine?: string | undefined
}

/** Who wrote a letter, in words that the letter itself cannot change. */
export function describeAuthor({ from }: Pick<Letter, 'from'>, view: AuthorView = {}): string {
  const { name, ownerName, isHuman } = from
  const { otherOwner, machine = from.machine } = view
  const client = suggestName(from.client)
  if (otherOwner === undefined)
    return isHuman
      ? `${name}, the person who owns ${machine}`
      : `${name}@${machine} (${client}, works for ${ownerName})`
  const owner = `${describeOtherOwner(otherOwner)}, called ${ownerName}`
  return isHuman ? `human@${machine} (${owner})` : `${name}@${machine} (${client}, of ${owner})`
}

/** The whole letter as a model reads it. `note` is said about it before the text. */
export function frameLetter(
  letter: Letter,
  { nowMs, note, ...view }: AuthorView & { nowMs: number; note?: string },
): string {
  const { id, subject, text, replyTo, choices = [], sentMs } = letter
  const changes = describeChanges(letter)
  const isForeign = view.otherOwner !== undefined
  const field = (name: string, line: string) =>
    isForeign ? `${name}:\n${frameText(line)}` : `${name}: ${line}`
  const fields = [
    ...(subject === undefined ? [] : [field('Subject', firstLine(subject, fieldLengthMax))]),
    ...(replyTo === undefined ? [] : [`Answers: ${shortId(replyTo)}`]),
    ...(choices.length === 0
      ? []
      : [field('Offers', choices.map((one) => firstLine(one, fieldLengthMax)).join(' / '))]),
  ]
  return [
    `Letter ${shortId(id)} from ${describeAuthor(letter, view)}, ${showAge(nowMs - sentMs)} ago`,
    ...fields,
    ...(note === undefined ? [] : [note]),
    ...(changes === undefined ? [] : [changes]),
    ...(isForeign && fields.length > 0 ? ['Text:'] : []),
    quote(displayText(text).text),
  ].join('\n')
}

/** Says how a letter is shown differently from how it was written; undefined if it is not. */
export function describeChanges({
  text,
  subject,
  choices = [],
}: LetterContent): string | undefined {
  const isChanged = (line: string) => firstLine(line, fieldLengthMax) !== line.trim()
  const changes = [
    ...displayText(text).changes,
    ...(isChanged(subject ?? '') ? ['the subject was shortened to one plain line'] : []),
    ...(choices.some(isChanged) ? ['choices were shortened to one plain line'] : []),
  ]
  return changes.length === 0 ? undefined : `Changed for display: ${changes.join('; ')}.`
}

/** The lines of a framed letter: those about it, and those of its text with their marks. */
export function splitFrame(framed: string): { readonly head: string[]; readonly body: string[] } {
  const lines = framed.split('\n')
  const start = lines.findLastIndex((line) => !line.startsWith(quoteMark)) + 1
  return { head: lines.slice(0, start), body: lines.slice(start) }
}

/** The first digits of an id. They are enough to name a letter within one mailbox. */
export function shortId(id: string): string {
  return id.slice(0, 8)
}

/** `5 s`, `3 min`, `2 h` or `4 days`. */
export function showAge(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3600) return `${Math.round(seconds / 60)} min`
  if (seconds < 2 * 86_400) return `${Math.round(seconds / 3600)} h`
  return `${Math.round(seconds / 86_400)} days`
}

function quote(text: string): string {
  return quoteMark + text.replaceAll('\n', `\n${quoteMark}`)
}
