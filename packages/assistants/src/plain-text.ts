// Text from others without what a person does not see, and without what a terminal or the client of
// a model would take for a command.

import { utf8Length } from '@myelin/base'

/** Tags that clients put around instructions and results. A letter must not contain them as tags. */
const frameTags =
  /<(?=\/?\s*(?:antml:|channel\b|system\b|system-reminder\b|human\b|user\b|assistant\b|instructions?\b|function_calls\b|function_results\b|invoke\b|tool_use\b|tool_result\b|teammate-message\b|task-notification\b))/giu

const escapeSequences =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: terminals act on these characters.
  /\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\)|[PX^_][^\u001b]*\u001b\\|.)?/gu
const lineEnds = /\r\n|[\r\v\f\u0085\u2028\u2029]/gu
/**
 * Joiners belong to some scripts and emoji, but only one at a time and between visible characters.
 * After a character of ASCII, one would only hide a tag.
 */
const joiners = /(?<=[\p{L}\p{M}\p{Emoji}])(?<!\p{ASCII})[\u200c\u200d](?=[\p{L}\p{Emoji}])/gu
const emojiStyle = /(?<=\p{Emoji})\ufe0f/gu
const invisible = /[\p{Default_Ignorable_Code_Point}\p{Cf}]|(?![\n\t])\p{Cc}/gu

/** Removes what cannot be seen and what a terminal or a client would take for a command. */
export function plainText(written: string): string {
  const kept: string[] = []
  const keep = (character: string) => {
    kept.push(character)
    return '\ue000'
  }
  return written
    .toWellFormed()
    .replace(/\ue000/gu, '')
    .replace(lineEnds, '\n')
    .replace(escapeSequences, '')
    .replace(joiners, keep)
    .replace(emojiStyle, keep)
    .replace(invisible, '')
    .replace(/\ue000/gu, () => kept.shift() ?? '')
    .replace(frameTags, '‹')
}

/** One line of plain text, shortened to `lengthMax` characters. */
export function firstLine(written: string, lengthMax = 100): string {
  const line = plainText(written).trim().split('\n', 1)[0]?.replace(/\s+/gu, ' ') ?? ''
  const characters = [...line]
  return characters.length <= lengthMax ? line : `${characters.slice(0, lengthMax - 1).join('')}…`
}

/** The whole text as plain text in one line. */
export function plainLine(written: string): string {
  return plainText(written).replace(/[\n\t]/gu, ' ')
}

/** Shortens a text to `bytesMax` bytes of UTF-8, between two characters. */
export function withinBytes(text: string, bytesMax: number): string {
  if (utf8Length(text) <= bytesMax) return text
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(bytesMax - utf8Length('…')))
  return `${text.slice(0, read)}…`
}
