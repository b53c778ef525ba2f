// Text from others without what a person does not see, and without what a terminal or the client of
// a model would take for a command. Everything else stays, so that code arrives as it was written,
// and each change is counted, so that author and reader can be told.

import { utf8Length } from '@myelin/base'
import { invisible, matchAt, spellingIn } from './hidden-characters.ts'

/** A text as models and people get it. */
export interface DisplayedText {
  readonly text: string
  /** What differs from the written text, one phrase for each kind of change. */
  readonly changes: readonly string[]
}

/** One kind of change. */
interface Rule {
  readonly pattern: RegExp
  readonly replacement: string
  /** What is said about it. */
  readonly change: string
  /** Makes the test for the matches in a text that stay. */
  exceptions?(text: string): (offset: number) => boolean
}

/** Names that only clients use, so they count as tags in any case. */
const clientNames =
  'system[-_]reminder|function_(?:calls|results)|tool_(?:use|result)|teammate-message|task-notification|user_instructions|environment_context'
const clientTags = new RegExp(
  String.raw`<(?=(?:\s*/)?\s*(?:antml:|(?:${clientNames})(?:\s*/?>|\s+[\w-]+\s*=))|/?(?:${clientNames})(?![\w.-])|\|(?:im_start|im_end|endoftext)\|>)`,
  'giu',
)
/** Words that code uses as well, so they count only as whole tags in the case that clients write. */
const commonNames = 'system|SYSTEM|channel|human|user|assistant|instructions?|invoke'
const commonTags = new RegExp(
  String.raw`<(?=(?:\s*/)?\s*(?:${commonNames})\s*/?>|/?(?:${commonNames})\s+[\w:-]+\s*[=>])`,
  'gu',
)
const closingTags = new RegExp(String.raw`<\s*/\s*(${commonNames})\s*>`, 'gu')
/** The argument of a generic type, or the placeholder in `ssh <user>@host`. */
const typeArgument = /(?<=\w)<\s*([a-z]+)\s*>|<([a-z]+)>@/uy

const tagChange = 'tags that clients use for instructions begin with "‹" instead of "<"'

/** In this order, because a removed character may have hidden a tag. */
const rules: readonly Rule[] = [
  { pattern: /\p{Cs}/gu, replacement: '\ufffd', change: 'broken characters were replaced' },
  {
    pattern: /\r(?!\n)|[\v\f\u0085\u2028\u2029]/gu,
    replacement: '\n',
    change: 'line breaks other than LF and CRLF became LF',
  },
  {
    pattern:
      // biome-ignore lint/suspicious/noControlCharactersInRegex: terminals act on these characters.
      /\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b\n]*(?:\u0007|\u001b\\)|[PX^_][^\u001b\n]*\u001b\\|.)?/gu,
    replacement: '',
    change: 'terminal codes were removed',
  },
  {
    pattern: invisible,
    replacement: '',
    change: 'invisible characters were removed',
    exceptions: spellingIn,
  },
  { pattern: clientTags, replacement: '‹', change: tagChange },
  { pattern: commonTags, replacement: '‹', change: tagChange, exceptions: typeArgumentsIn },
]

/** Most texts have nothing that a rule could match, which is much quicker to see. */
const suspect = /[^\t\n -~]|</

/** The lines that are named for one kind of change. */
const linesNamedMax = 5

/** Removes what cannot be seen and what a terminal or a client would take for a command. */
export function displayText(written: string): DisplayedText {
  if (!suspect.test(written)) return { text: written, changes: [] }
  const found = new Map<string, number[]>()
  let text = written
  for (const { pattern, replacement, change, exceptions } of rules) {
    const before = text
    const offsets: number[] = []
    let stays: ((offset: number) => boolean) | undefined
    text = before.replace(pattern, (match: string, offset: number) => {
      stays ??= exceptions?.(before)
      if (stays?.(offset)) return match
      offsets.push(offset)
      return replacement
    })
    if (offsets.length > 0)
      found.set(change, [...(found.get(change) ?? []), ...linesAt(before, offsets)])
  }
  return { text, changes: [...found].map(([change, lines]) => `${change} (${nameLines(lines)})`) }
}

/** The displayed text with LF as its only line break, for everything but the text of a letter. */
export function plainText(written: string): string {
  return displayText(written).text.replace(/^\ufeff|\r/gu, '')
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

/** What is closed somewhere is a tag, wherever it begins. */
function typeArgumentsIn(text: string): (offset: number) => boolean {
  const tags = new Set(['system', ...Array.from(text.matchAll(closingTags), ([, name]) => name)])
  return (offset) => {
    const match = matchAt(typeArgument, text, offset)
    return match !== null && !tags.has(match[1] ?? match[2])
  }
}

/** The numbers of the lines, from 1, in which ascending offsets lie. */
function linesAt(text: string, offsets: readonly number[]): number[] {
  let [line, end] = [1, text.indexOf('\n')]
  return offsets.map((offset) => {
    for (; end !== -1 && end < offset; end = text.indexOf('\n', end + 1)) line += 1
    return line
  })
}

function nameLines(all: readonly number[]): string {
  const lines = [...new Set(all)].sort((a, b) => a - b)
  const more = lines.length > linesNamedMax ? ` and ${lines.length - linesNamedMax} more` : ''
  return `${lines.length === 1 ? 'line' : 'lines'} ${lines.slice(0, linesNamedMax).join(', ')}${more}`
}
