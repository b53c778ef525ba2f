// The tool `read`. An answer holds as many letters as fit, and one part of a long one. It names what
// it leaves out, and that stays unread.

import { MyelinError, utf8Length } from '@myelin/base'
import type { Assistant, LetterText } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import { shortId } from '../../framing.ts'
import { lettersInAnswerBytesMax } from '../../limits.ts'
import { plainLine, withinBytes } from '../../plain-text.ts'
import { letterParts } from './letter-parts.ts'
import type { ToolCall } from './tool-call.ts'

interface Page {
  readonly id: string
  readonly text: string
  /** From 1. */
  readonly part: number
  /** The parts that the model still lacks after this one. */
  readonly lacking: readonly number[]
}

/** The parts of unfinished letters that each assistant has got. A new session begins anew. */
const partsRead = new WeakMap<Assistant, Map<string, Set<number>>>()
const problemBytesMax = 170

export async function readLetters(
  { ids, part }: { readonly ids: readonly string[]; readonly part?: number },
  call: ToolCall,
): Promise<string> {
  const { assistant, signal } = call
  const known = partsRead.get(assistant) ?? new Map<string, Set<number>>()
  partsRead.set(assistant, known)
  const pages: Page[] = []
  const later: string[] = []
  const problems: string[] = []
  const seen = new Set<string>()
  let room = lettersInAnswerBytesMax
  for (const id of new Set(ids)) {
    try {
      const [letter] = await assistant.read([id], { isPeek: true })
      if (letter === undefined || seen.has(letter.id)) continue
      seen.add(letter.id)
      const page = pageOf(letter, part, known.get(letter.id))
      const bytes = utf8Length(page.text) + 2
      if (bytes > room && pages.length > 0) later.push(shortId(letter.id))
      else {
        pages.push(page)
        room -= bytes
      }
    } catch (error) {
      if (!(error instanceof MyelinError) || error.code === 'ASSISTANT_STATE') throw error
      problems.push(withinBytes(plainLine(error.message), problemBytesMax))
    }
  }
  if (pages.length === 0)
    throw new AssistantError('ASSISTANT_UNKNOWN', problems.join('. '), { kind: 'usage' })
  signal.throwIfAborted()
  await assistant.read(pages.map(({ id }) => id))
  for (const page of pages) noteRead(page, known, call)
  return [
    ...pages.map(({ text }) => text),
    ...(problems.length === 0 ? [] : [problems.map((one) => `Not read: ${one}.`).join('\n')]),
    ...(later.length === 0 ? [] : [`No room here; call read again for: ${later.join(', ')}`]),
  ].join('\n\n')
}

/** Without a wish, the first part that the model lacks. */
function pageOf(letter: LetterText, wanted?: number, known?: ReadonlySet<number>): Page {
  const { id } = letter
  const parts = letterParts(letter)
  const unread = parts.map((_text, index) => index + 1).filter((one) => !known?.has(one))
  const part = wanted ?? unread[0] ?? 1
  const text = parts[part - 1]
  if (text === undefined) {
    const count = parts.length === 1 ? 'one part' : `${parts.length} parts`
    throw new AssistantError('ASSISTANT_UNKNOWN', `letter ${shortId(id)} has only ${count}`)
  }
  const lacking = unread.filter((one) => one !== part)
  const next = lacking.length === 0 ? '' : ` Next: read ${shortId(id)} with part: ${lacking[0]}`
  return { id, text: text + next, part, lacking }
}

function noteRead(
  { id, part, lacking }: Page,
  known: Map<string, Set<number>>,
  { signal, handOver }: ToolCall,
): void {
  const before = known.get(id) ?? new Set()
  if (lacking.length > 0) known.set(id, new Set([...before, part]))
  else {
    known.delete(id)
    handOver([id])
  }
  // A client that cancels the call drops its answer, even one that is on its way.
  signal.addEventListener('abort', () => known.set(id, before), { once: true })
}
