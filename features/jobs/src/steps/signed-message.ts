// A message to a job. Its sender signs it in the form of a result (result-proof.ts), with the fence 0.
// The signature covers the job's id, queue and input, and the message's type, nonce and value.

import { concatBytes, hexEncode, type Random, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { NewEntry, SentMessage } from '../backend.ts'
import { messageBytesMax } from '../limits.ts'
import { checkResult, proofBytesMax, resultLeaf } from '../result-proof.ts'
import { bytes, decodeField, encodeField, record } from '../rpc/fields.ts'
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

export interface VerifiedMessage {
  readonly from: AgentId
  /** The same for each copy of the message. */
  readonly id: string
  readonly value: Uint8Array
}

const nonceBytes = 16
/** No queue has this name, so a message never passes for a result. */
const context = utf8Encode('myelin job message\0')
const messageField = record({
  body: bytes(nonceBytes + messageBytesMax),
  proof: bytes(proofBytesMax),
})

export async function signMessage(
  { id, task }: Addressee,
  { type, value }: { readonly type: string; readonly value: Uint8Array },
  { random, sign }: MessageSigner,
): Promise<SentMessage> {
  const body = concatBytes(random.fill(new Uint8Array(nonceBytes)), value)
  const proof = await sign(resultLeaf(id, 0, subjectOf(task, type), body))
  return { id, name: type, data: encodeField(messageField, { body, proof }) }
}

export function verifyMessage(
  { id, task }: Addressee,
  { name, data }: NewEntry,
): VerifiedMessage | undefined {
  const { body, proof } = decodeField(messageField, data) ?? {}
  if (body === undefined || proof === undefined) return undefined
  const proven = checkResult(proof, { id, task: subjectOf(task, name), result: body })
  if (!proven.ok) return undefined
  if (!isValue(body.subarray(nonceBytes))) return undefined
  const from = proven.value.worker
  const nonce = hexEncode(body.subarray(0, nonceBytes))
  return { from, id: `${from} ${nonce}`, value: body.subarray(nonceBytes) }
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

/** A keeper tells the digest, so it is hashed again to have a fixed length. */
function subjectOf(task: Uint8Array, type: string): Uint8Array {
  return sha256(concatBytes(context, sha256(task), utf8Encode(type)))
}
