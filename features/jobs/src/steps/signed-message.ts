// A message to a job. Its sender signs it in the form of a result (result-proof.ts), with the fence 0.
// The signature covers the job's id, queue and input, and the message's type, nonce and value. That of
// an answer also covers its wait and the digest of the question, and earlier workers find it invalid.

import { concatBytes, hexEncode, type Random, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { NewEntry, SentAnswer, SentMessage } from '../journal.ts'
import { messageBytesMax } from '../limits.ts'
import { checkResult, proofBytesMax, resultLeaf } from '../result-proof.ts'
import { bytes, decodeField, encodeField, record, text, trailing } from '../rpc/fields.ts'
import { nameField } from '../rpc/records.ts'
import { decodeValue } from '../values.ts'

export interface Addressee {
  readonly id: string
  /** Of `taskDigest`. */
  readonly task: Uint8Array
}

export interface MessageSigner {
  readonly random: Random
  sign(leaf: Uint8Array): Promise<Uint8Array>
}

/** What an answer replies to. */
export interface Reference {
  readonly wait: string
  /** Of `questionDigest`. */
  readonly digest: string
}

export interface MessageContent {
  readonly type: string
  readonly value: Uint8Array
  readonly answers?: Reference | undefined
}

export interface VerifiedMessage extends MessageContent {
  readonly from: AgentId
  /** The same for each copy of the message. */
  readonly id: string
}

const nonceBytes = 16
/** No queue has these names, so a message never passes for a result. */
const context = utf8Encode('myelin job message\0')
const answerContext = utf8Encode('myelin job answer\0')
const messageField = record({
  body: bytes(nonceBytes + messageBytesMax),
  proof: bytes(proofBytesMax),
  answers: trailing(record<Reference>({ wait: nameField, digest: text(64, /^[0-9a-f]{64}$/) })),
})

/** The same for equal values, whatever language has encoded them. Throws `JOB_PROTOCOL` for bytes that are none. */
export function questionDigest(question: Uint8Array): string {
  const text = question.length === 0 ? '' : canonicalText(decodeValue('question', question))
  return hexEncode(sha256(utf8Encode(text)))
}

function canonicalText(value: unknown): string {
  if (value instanceof Uint8Array) return `<${hexEncode(value)}>`
  if (Array.isArray(value)) return `[${value.map(canonicalText)}]`
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value !== 'object' || value === null) return String(value)
  return `{${Object.entries(value).map(canonicalText).sort()}}`
}

export async function signMessage(
  { id, task }: Addressee,
  { type, value, answers }: MessageContent,
  { random, sign }: MessageSigner,
): Promise<SentMessage> {
  const body = concatBytes(random.fill(new Uint8Array(nonceBytes)), value)
  const proof = await sign(resultLeaf(id, 0, subjectOf(task, type, answers), body))
  return { id, name: type, data: encodeField(messageField, { body, proof, answers }) }
}

export function verifyMessage(
  { id, task }: Addressee,
  { name: type, data }: NewEntry,
): VerifiedMessage | undefined {
  const { body, proof, answers } = decodeField(messageField, data) ?? {}
  if (body === undefined || proof === undefined) return undefined
  const proven = checkResult(proof, { id, task: subjectOf(task, type, answers), result: body })
  if (!proven.ok) return undefined
  if (!isValue(body.subarray(nonceBytes))) return undefined
  const from = proven.value.worker
  const nonce = hexEncode(body.subarray(0, nonceBytes))
  return { from, id: `${from} ${nonce}`, type, value: body.subarray(nonceBytes), answers }
}

/** Whether the entry may have ended, changed or answered the wait. */
export function concernsAnswer(entry: NewEntry, { name: type, wait }: SentAnswer): boolean {
  if (entry.kind !== 'message') return entry.name === wait
  return (
    entry.name === type && (decodeField(messageField, entry.data)?.answers?.wait ?? wait) === wait
  )
}

/** Bytes that are no value would fail each run that takes the message. */
function isValue(value: Uint8Array): boolean {
  try {
    decodeValue('message', value)
    return true
  } catch {
    return false
  }
}

/** A keeper tells the digest, so it is hashed again to have a fixed length. No name has a zero byte. */
function subjectOf(task: Uint8Array, type: string, answers: Reference | undefined): Uint8Array {
  if (answers === undefined) return sha256(concatBytes(context, sha256(task), utf8Encode(type)))
  const { wait, digest } = answers
  return sha256(concatBytes(answerContext, sha256(task), utf8Encode(`${type}\0${wait}\0${digest}`)))
}
