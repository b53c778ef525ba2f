// The messages of rounds with two servers. The first server is the coordinator, which gets all uploads. It
// asks the second one by `coordination` requests, whose answers have the same action.

import { concatBytes, equalBytes, utf8Encode } from '@myelin/base'
import { ed25519PublicBytes, ed25519SignatureBytes, xWingPublicBytes } from '@myelin/crypto'
import { type AgentId, publicKeyOf, verifyStatement } from '@myelin/identity'
import { checks, schemaType } from '@myelin/wire'
import { uploadsMax } from '../limits.ts'
import { Prio3SumVec } from '../prio3/prio3-sum-vec.ts'

const { bytes, count, finite, listOf } = checks

/** The key for which workers encrypt what only the second server may read. */
export interface SecondServerKey {
  /** The Ed25519 key of the agent. */
  readonly publicKey: Uint8Array
  readonly key: Uint8Array
  readonly signature: Uint8Array
}

const keySchema = {
  publicKey: bytes(ed25519PublicBytes),
  key: bytes(xWingPublicBytes),
  signature: bytes(ed25519SignatureBytes),
}

/** What the second server says about itself when it registers. */
export const keyMessage = schemaType<SecondServerKey>({ name: 'second-server', schema: keySchema })

export function secondKeyStatement(key: Uint8Array): { purpose: string; statement: Uint8Array } {
  return { purpose: 'second server key', statement: key }
}

/** Whether the agent has signed the key itself. */
export function isGenuine({ publicKey, key, signature }: SecondServerKey, agent: AgentId): boolean {
  const isOwn = equalBytes(publicKey, publicKeyOf(agent))
  return isOwn && verifyStatement(publicKey, secondKeyStatement(key), signature)
}

/** What all uploads of a round have in common. */
export interface UploadTerms {
  /** 32 random bytes that no other round has. */
  readonly id: Uint8Array
  /** The number of values in an upload. */
  readonly values: number
  /** Values are cut off at this distance from 0. */
  readonly range: number
}

const termsSchema = { id: bytes(32), values: count, range: finite }

/** The terms and the key, as the coordinator sends them with each task. */
export const offerMessage = schemaType<UploadTerms & SecondServerKey>({
  name: 'upload-offer',
  schema: { ...termsSchema, ...keySchema },
})

/** Begins a round. The answer is a secret of 32 bytes with which both servers check uploads. */
export const beginMessage = schemaType<UploadTerms>({ name: 'upload-terms', schema: termsSchema })

/** One upload, without the part of the first server. */
export interface UploadCheck {
  readonly id: Uint8Array
  readonly nonce: Uint8Array
  readonly publicShare: Uint8Array
  readonly sealedShare: Uint8Array
  /** What the first server has found. */
  readonly verifier: Uint8Array
}

export const checkMessage = schemaType<UploadCheck>({
  name: 'upload-check',
  schema: {
    id: bytes(32),
    nonce: bytes(16),
    publicShare: bytes(64),
    sealedShare: bytes(),
    verifier: bytes(),
  },
})

/** Ends a round. The answer is the second server's share of the sum of these uploads. */
export const totalMessage = schemaType<{ readonly id: Uint8Array; readonly nonces: Uint8Array[] }>({
  name: 'upload-total',
  schema: { id: bytes(32), nonces: listOf(bytes(16), uploadsMax) },
})

/** What a worker sends to the first server. */
export interface Upload {
  readonly nonce: Uint8Array
  readonly publicShare: Uint8Array
  readonly share: Uint8Array
  readonly sealedShare: Uint8Array
}

export const uploadMessage = schemaType<Upload>({
  name: 'upload',
  schema: { nonce: bytes(16), publicShare: bytes(64), share: bytes(), sealedShare: bytes() },
})

/** The name of such updates, as their `encoding`. */
export const halvedEncoding = 'prio3'

/** The actions of the requests to the second server. */
export const uploadActions = {
  begin: 'upload-begin',
  check: 'upload-check',
  total: 'upload-total',
} as const

/**
 * Values are sent as one of so many levels, besides 0. Since they are rounded by chance, four levels learn
 * as much as 256, and take a quarter of the bits.
 */
export const levelMax = 3

/** How the values of a round are added up. The terms are part of it, so uploads fit one round only. */
export function sumsOf(terms: UploadTerms): Prio3SumVec {
  const context = concatBytes(utf8Encode('myelin training 1'), beginMessage.encode(terms))
  const { values: length } = terms
  return new Prio3SumVec({ servers: 2, length, numberMax: levelMax, context, isShort: true })
}

/** Binds the part of the second server to the upload. */
export function sealContext(
  terms: UploadTerms,
  { nonce, publicShare }: Pick<Upload, 'nonce' | 'publicShare'>,
): { readonly info: Uint8Array; readonly ad: Uint8Array } {
  return { info: beginMessage.encode(terms), ad: concatBytes(nonce, publicShare) }
}
