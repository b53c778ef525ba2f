// How agents without a copy of a vault get single entries: they ask one that has it, and get the entry
// with its proof.

import { err, ok, parseBoundedJson, type Result, utf8Decode, utf8Encode } from '@myelin/base'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { keyBytesMax } from '../limits.ts'
import type { VaultProof } from '../receipts/proof.ts'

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

/** Empty if the agent may not know, or there is no such entry. */
export function encodeAnswer(proof: VaultProof | undefined): Uint8Array {
  return proof === undefined ? new Uint8Array(0) : utf8Encode(JSON.stringify(proof))
}

/** The proof has to be verified. */
export function decodeAnswer(bytes: Uint8Array): unknown {
  const parsed = parseBoundedJson(utf8Decode(bytes) ?? '')
  return parsed.ok ? parsed.value : undefined
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && value.length <= keyBytesMax
}
