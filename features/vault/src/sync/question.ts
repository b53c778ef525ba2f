// How agents without a copy of a vault get single entries: they ask one that has it, and get the entry
// with its proof.

import {
  base64urlDecode,
  base64urlEncode,
  err,
  ok,
  parseBoundedJson,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { decodeStored, encodeStored } from '../batches/value-codec.ts'
import { keyBytesMax } from '../limits.ts'
import type { ProvenEntry, VaultProof } from '../receipts/proof.ts'

export interface Question {
  /** Name or id. */
  readonly vault: string
  readonly key: string
  /** What the asking agent will use it for. */
  readonly purpose: string | undefined
}

export function encodeQuestion({ vault, key, purpose }: Question): Uint8Array {
  return encodeMsgpack({ vault, key, ...(purpose !== undefined && { purpose }) })
}

export function decodeQuestion(bytes: Uint8Array): Result<Question, 'question_malformed'> {
  const decoded = decodeMsgpack(bytes)
  if (!decoded.ok || typeof decoded.value !== 'object' || decoded.value === null)
    return err('question_malformed')
  const { vault, key, purpose } = decoded.value as Record<string, unknown>
  if (!isWord(vault) || !isWord(key)) return err('question_malformed')
  if (purpose !== undefined && !isWord(purpose)) return err('question_malformed')
  return ok({ vault, key, purpose })
}

/**
 * Empty if the agent may not know, or there is no such entry. A number is sent beside the proof, which
 * shows only what the last writer has added to it.
 */
export function encodeAnswer(proof: VaultProof | undefined, value?: unknown): Uint8Array {
  if (proof === undefined) return new Uint8Array(0)
  const total = typeof value === 'number' ? base64urlEncode(encodeStored(value)) : undefined
  return utf8Encode(JSON.stringify({ ...proof, total }))
}

/** Gives a counter the total that the answer has. For that, there is only the word of its sender. */
export function withTotal(entry: ProvenEntry, answer: unknown): ProvenEntry {
  const { total } = answer as { readonly total?: unknown }
  const bytes = entry.kind !== 'set' && typeof total === 'string' && base64urlDecode(total)
  const value = bytes && decodeStored(bytes)
  return typeof value === 'number' ? { ...entry, value } : entry
}

/** The proof has to be verified. */
export function decodeAnswer(bytes: Uint8Array): unknown {
  const parsed = parseBoundedJson(utf8Decode(bytes) ?? '')
  return parsed.ok ? parsed.value : undefined
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && value.length <= keyBytesMax
}
