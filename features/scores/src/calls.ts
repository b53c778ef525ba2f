// What a challenger and an owner send each other: JSON in requests of one message type. Pure.

import { parseBoundedJson, utf8Decode, utf8Encode } from '@myelin/base'
import { type Check, checks, type Schema } from '@myelin/wire'
import { messageBytesMax, schemaBytesMax } from './limits.ts'
import { wordCount } from './statement.ts'

/** Without both fields, it asks for the `Offer`. */
export interface Call {
  readonly commitment?: string
  readonly words?: number[]
}

export interface Offer {
  /** The hash of the salt and the weights, in decimal. */
  readonly model: string
  /** The columns, as JSON. */
  readonly schema: string
  readonly proofsLeft: number
}

export interface Proved {
  readonly right: number
  readonly proof: string
}

/** A proof as `verify` of o1js takes it. The inputs are the hashes of the model and the samples, and the count. */
export interface VerifiedProof {
  readonly publicInput: string[]
  readonly publicOutput: string[]
  readonly maxProofsVerified: 0
  readonly proof: string
}

export const refusals = {
  not_allowed:
    'it has no model, or allows you no further proof; its owner can run "myelin model allow"',
  model_changed: 'it has committed to another model meanwhile',
  busy: 'it is busy with other proofs; try again later',
  call_malformed: 'it could not read the call; check that both run the same version',
  proof_failed: 'it could not compute the proof; its owner sees why in "myelin status"',
} as const

export interface Refusal {
  readonly fault: keyof typeof refusals
}

const { count, listOf, oneOf, optional, text } = checks
const decimal: Check<string> = {
  ...text(77),
  accepts: (value): value is string => typeof value === 'string' && /^[1-9]\d{0,76}$/.test(value),
}

export const callForm: Schema<Call> = {
  commitment: optional(text(64)),
  words: optional(listOf(count, wordCount)),
}
export const offerForm: Schema<Offer> = {
  model: decimal,
  schema: text(schemaBytesMax),
  proofsLeft: count,
}
export const provedForm: Schema<Proved> = { right: count, proof: text(messageBytesMax) }
export const refusalForm: Schema<Refusal> = {
  fault: oneOf(...(Object.keys(refusals) as Refusal['fault'][])),
}

export function encodeJson(value: object): Uint8Array {
  return utf8Encode(JSON.stringify(value))
}

/** Undefined unless the bytes are few enough, and an object with these fields. */
export function readJson<Value>(bytes: unknown, form: Schema<Value>): Value | undefined {
  if (!(bytes instanceof Uint8Array) || bytes.length > messageBytesMax) return undefined
  const json = parseBoundedJson(utf8Decode(bytes) ?? '')
  if (!json.ok || typeof json.value !== 'object' || json.value === null) return undefined
  const fields = json.value as Readonly<Record<string, unknown>>
  const isValid = ([name, check]: [string, Check<unknown>]) =>
    fields[name] === undefined ? check.isOptional : check.accepts(fields[name])
  return Object.entries<Check<unknown>>(form).every(isValid) ? (fields as Value) : undefined
}
