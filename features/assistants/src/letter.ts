// Letters between assistants, and between them and people. A letter is a signed envelope from the
// key of its author to the key of its recipient. Agents carry it as mail, together with the
// statements that prove who the author is.

import { err, hexEncode, ok, type Random, type Result } from '@myelin/base'
import { matching } from '@myelin/base/check'
import {
  type AgentId,
  agentIdOf,
  type EnvelopeSigner,
  openEnvelope,
  publicKeyOf,
  signEnvelope,
} from '@myelin/identity'
import { checks, schemaType } from '@myelin/wire'
import { type Author, authorOf, type Credentials } from './credentials.ts'
import {
  choiceBytesMax,
  choicesMax,
  hopsMax,
  letterBytesMax,
  letterTextBytesMax,
  subjectBytesMax,
} from './limits.ts'

/** What the author signs, beside sender, recipient, time and id. */
export interface LetterContent {
  readonly text: string
  readonly subject?: string
  /** The id of the first letter of the conversation; absent in this first one. */
  readonly thread?: string
  /** The id of the letter that this one answers. */
  readonly replyTo?: string
  /** The id of the letter that started the chain of letters which led to this one. */
  readonly chain?: string
  /** How many letters of this chain lie before it. */
  readonly hops?: number
  /** The letter is a question, and these are the answers that it offers. */
  readonly choices?: readonly string[]
  /** The trace that the letter belongs to, as in the header `traceparent`. */
  readonly trace?: string
}

export interface Letter extends LetterContent {
  /** 32 hexadecimal digits. */
  readonly id: string
  readonly from: Author
  readonly to: AgentId
  readonly sentMs: number
  readonly thread: string
  readonly chain: string
  readonly hops: number
}

/** A letter with the credentials of its author, as it travels between agents. */
export interface Parcel extends Credentials {
  readonly letter: Uint8Array
}

/** Why a parcel holds no letter. */
export type LetterFault = 'letter_malformed' | 'letter_signature' | 'letter_author'

/** The id of a letter. */
export const letterId = matching(/^[0-9a-f]{32}$/, '32 hexadecimal digits')
const contentType = schemaType<LetterContent>({
  name: 'assistant-letter',
  schema: {
    text: checks.text(letterTextBytesMax),
    subject: checks.optional(checks.text(subjectBytesMax)),
    thread: checks.optional(letterId),
    replyTo: checks.optional(letterId),
    chain: checks.optional(letterId),
    hops: checks.optional(checks.count),
    choices: checks.optional(checks.listOf(checks.text(choiceBytesMax), choicesMax)),
    trace: checks.optional(checks.text(64)),
  },
})

/** Signs a letter. Throws `WIRE_PAYLOAD_INVALID` if a part of it is too long. */
export async function writeLetter(
  content: LetterContent,
  parts: {
    readonly signer: EnvelopeSigner
    readonly to: AgentId
    readonly nowMs: number
    readonly random: Random
    /** 16 bytes; random ones by default. */
    readonly id?: Uint8Array | undefined
  },
): Promise<{ readonly id: string; readonly letter: Uint8Array }> {
  const { signer, to, nowMs, random } = parts
  const number = parts.id ?? random.fill(new Uint8Array(16))
  const message = {
    version: 1,
    id: number,
    from: signer.publicKey,
    to: publicKeyOf(to),
    type: contentType.name,
    timestampMs: nowMs,
    payload: contentType.encode(content),
  }
  return { id: hexEncode(number), letter: await signEnvelope(message, signer) }
}

/** Opens a letter that the agent `host` has delivered, and checks who wrote it. */
export function openLetter(
  { letter, ...credentials }: Parcel,
  host: AgentId,
): Result<Letter, LetterFault> {
  if (letter.length > letterBytesMax) return err('letter_malformed')
  const envelope = openEnvelope(letter)
  if (!envelope.ok) return err('letter_signature')
  const { id: number, from, to, type, timestampMs, payload } = envelope.value
  const content = type === contentType.name ? contentType.decode(payload) : undefined
  if (!content?.ok) return err('letter_malformed')
  const author = authorOf(from, host, credentials)
  if (!author.ok) return err('letter_author')
  const own = hexEncode(number)
  const { thread = own, chain = own, hops = 0, trace = '', ...rest } = content.value
  const stamp = { id: own, from: author.value, to: agentIdOf(to), sentMs: timestampMs }
  const traced = /^[\w-]+$/.test(trace) ? { trace } : {}
  // Each answer adds one to the hops, and the limit has the effect of any higher number.
  return ok({ ...rest, ...traced, ...stamp, thread, chain, hops: Math.min(hops, hopsMax) })
}
