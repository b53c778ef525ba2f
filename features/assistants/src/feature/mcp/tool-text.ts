// The texts that models read. They are short, because a model pays for each word in every turn.
// Of what another owner has written, only names stand outside of a frame.

import { utf8Length } from '@myelin/base'
import type {
  AssistantStatus,
  Colleague,
  LetterLine,
  ProjectLetters,
  SentLetter,
} from '../../assistant.ts'
import { describeOtherOwner, frameText, shortId, showAge } from '../../framing.ts'
import { answerBytesMax, colleagueAwayMsMax, lettersInAnswerBytesMax } from '../../limits.ts'
import { plainLine, withinBytes } from '../../plain-text.ts'

/** Entries of other owners in one list, so that they cannot fill the context of a model. */
const foreignListedMax = 100
/** One of the last lines of an answer that is shortened. */
const endLineBytesMax = 800

export function colleagueLines(all: readonly Colleague[], nowMs: number): string {
  const colleagues = all.filter(
    ({ isHuman, presence, seenMs }) =>
      isHuman || presence !== 'away' || nowMs - seenMs < colleagueAwayMsMax,
  )
  if (colleagues.length === 0) return 'Nobody else is here yet.'
  const lines = listOf(
    colleagues,
    ({ otherOwner }) => otherOwner !== undefined,
    (colleague) => {
      const { address, isHuman, client, project, presence, task, seenMs, owner, otherOwner } =
        colleague
      const work = [client, project].filter(Boolean).join(' in ')
      const since = presence === 'away' ? `away for ${showAge(nowMs - seenMs)}` : presence
      if (otherOwner === undefined)
        return joined(address, isHuman ? `person (${owner})` : work, since, task)
      const whose = `${isHuman ? '' : 'of '}${describeOtherOwner(otherOwner)}, called ${owner}`
      const head = joined(address, whose, since)
      return isHuman ? head : `${head}\n${frameText(joined(work, task))}`
    },
  )
  return lines.join('\n')
}

/** `more` tells of letters that are not listed. */
export function letterLines(letters: readonly LetterLine[], nowMs: number, more?: string): string {
  const lines = letters.map((letter) => lineOf(letter, nowMs))
  return [...lines, ...(more === undefined ? [] : [more]), 'Next: read with the ids.'].join('\n')
}

/** The first letters, as many as one answer can list. */
export function fittingLetters(letters: readonly LetterLine[], nowMs: number): LetterLine[] {
  let room = lettersInAnswerBytesMax
  return letters.filter((letter) => {
    room -= utf8Length(lineOf(letter, nowMs)) + 1
    return room >= 0
  })
}

/** What became of a letter that the model has just written. */
export function sentAnswer(sent: SentLetter): string {
  return [sentLine(sent), ...(sent.changes === undefined ? [] : [sent.changes])].join('\n')
}

export function projectLines({ project, letters, missed }: ProjectLetters): string {
  const changes = letters[0]?.changes
  return [
    `Written to ${letters.length} of ${letters.length + missed.length} others in ${plainLine(project)}:`,
    ...(changes === undefined ? [] : [changes]),
    ...letters.map(sentLine),
    ...missed.map(({ to, reason }) => plainLine(`Not sent to ${to}: ${reason}.`)),
  ].join('\n')
}

export function sentLine({ id, to, state, note, isAway }: SentLetter): string {
  const head = `Letter ${shortId(id)} to ${plainLine(to)}: ${state}`
  if (isAway) return `${head}; its recipient is away, and gets it on returning.`
  if (note === undefined) return `${head}.`
  // The reason for a refusal may be the words of the other machine.
  return state === 'refused' ? `${head}.\n${frameText(note)}` : `${head}; ${note}.`
}

export function statusLines(status: AssistantStatus, nowMs: number): string {
  const { address, owner, unread, oldestMs, sent, machines, note } = status
  const age = oldestMs === undefined ? '' : `, the oldest from ${showAge(nowMs - oldestMs)} ago`
  const places = machines.map(({ name, isConnected, otherOwner }) => {
    const marks = [otherOwner && describeOtherOwner(otherOwner), !isConnected && 'away'].filter(
      Boolean,
    )
    return marks.length === 0 ? name : `${name} (${marks.join(', ')})`
  })
  return [
    `You are ${address} and work for ${owner}.`,
    ...(note === undefined ? [] : [note]),
    `Unread letters: ${unread}${age}.`,
    `Machines: ${places.join(', ')}.`,
    ...(sent.length === 0
      ? []
      : ['Your latest letters that have not been read:', ...sent.map(sentLine)]),
  ].join('\n')
}

/** Added to the answers of other tools, so that the model need not ask. */
export function unreadHint(unread: number): string {
  return unread === 0 ? '' : `\n(${unread} unread: see inbox)`
}

/** Shortens an answer that a client would not pass on, and says so. Its end stays, where notes stand. */
export function withinAnswer(answer: string): string {
  if (utf8Length(answer) <= answerBytesMax) return answer
  const lines = answer.split('\n')
  const end = lines
    .slice(1)
    .slice(-2)
    .map((line) => withinBytes(line, endLineBytesMax))
  let room = answerBytesMax - 4 * endLineBytesMax
  const start = [withinBytes(lines[0] ?? '', room - 1), ...lines.slice(1, -2)].filter((line) => {
    room -= utf8Length(line) + 1
    return room >= 0
  })
  const left = lines.length - start.length - end.length
  return [...start, `Too long for one answer; lines left out: ${left}.`, ...end].join('\n')
}

function lineOf(letter: LetterLine, nowMs: number): string {
  const { id, from, otherOwner, isHuman, isQuestion, subject, sentMs } = letter
  const whose =
    otherOwner === undefined ? isHuman && 'from a person' : describeOtherOwner(otherOwner)
  const marks = [whose, isQuestion && 'question'].filter(Boolean)
  const kind = marks.length === 0 ? '' : ` (${marks.join(', ')})`
  const about = otherOwner === undefined ? ` ${subject}` : `\n${frameText(subject)}`
  return `${shortId(id)} ${from}${kind} ${showAge(nowMs - sentMs)}:${about}`
}

/** Describes all entries of our owner, and the first ones of others. */
function listOf<Entry>(
  entries: readonly Entry[],
  isForeign: (entry: Entry) => boolean,
  describe: (entry: Entry) => string,
): string[] {
  const hidden = new Set(entries.filter(isForeign).slice(foreignListedMax))
  const lines = entries.filter((entry) => !hidden.has(entry)).map(describe)
  return hidden.size === 0 ? lines : [...lines, `And ${hidden.size} more of other owners.`]
}

export function joined(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(' · ')
}
