// A proof that a stranger can check without the vault: the signed head of a batch, one of its changes,
// and a receipt of an agent that has it. The other changes of the batch stay hidden.

import { base64urlDecode, base64urlEncode, equalBytes, err, ok, type Result } from '@myelin/base'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { decodeHead, signedBytes } from '../batches/batch.ts'
import { type ChangeKind, hashIndex, openChange, readIndex } from '../batches/content.ts'
import { withSource } from '../batches/foreign-values.ts'
import { decodeValue } from '../entry-value.ts'
import { wallMsOf } from '../stamp.ts'
import { verifyReceipt } from './receipt.ts'

const format = 'myelin-vault-proof'

/** The parts of a proof. `at` is the number of the change in its batch. */
export interface ProofParts {
  readonly head: Uint8Array
  readonly signature: Uint8Array
  /** The readable part of the content, and the hash of the encrypted part. */
  readonly index: Uint8Array
  readonly sealedHash: Uint8Array
  readonly at: number
  /** The key and the value, and what opens the commitment to them. */
  readonly change: Uint8Array
  readonly salt: Uint8Array
  readonly receipt: Uint8Array
}

/** The same in JSON, with all bytes in base64url. */
export type VaultProof = {
  readonly [Part in keyof ProofParts]: ProofParts[Part] extends number ? number : string
} & { readonly format: typeof format; readonly version: 1 }

export interface ProvenEntry {
  readonly vault: Uint8Array
  readonly key: string
  readonly kind: ChangeKind
  readonly value: unknown
  readonly by: AgentId
  readonly atMs: number
  /** The agent that has signed that its copy contains the batch. */
  readonly keptBy: AgentId
  readonly keptAtMs: number
}

export type ProofFault = 'proof_malformed' | 'proof_signature' | 'proof_receipt' | 'proof_change'

const byteParts = ['head', 'signature', 'index', 'sealedHash', 'change', 'salt', 'receipt'] as const

export function encodeProof(parts: ProofParts): VaultProof {
  const texts = byteParts.map((name) => [name, base64urlEncode(parts[name])])
  return { format, version: 1, at: parts.at, ...Object.fromEntries(texts) } as VaultProof
}

export function verifyProof(proof: unknown): Result<ProvenEntry, ProofFault> {
  const parts = readProof(proof)
  const head = parts && decodeHead(parts.head)
  if (!head?.ok) return err('proof_malformed')
  const { signature, index, sealedHash, at, change, salt, receipt } = parts as ProofParts
  const id = sha256((parts as ProofParts).head)
  const { writer, vault, stamp, contentHash } = head.value
  if (!verifyEd25519(writer, signedBytes(id), signature)) return err('proof_signature')
  const claims = verifyReceipt(receipt, id)
  if (!claims.ok || !equalBytes(claims.value.vault, vault)) return err('proof_receipt')
  const mark = equalBytes(hashIndex(index, sealedHash), contentHash) && readIndex(index)?.[at]
  const opened = mark ? openChange(mark, change, salt) : undefined
  if (opened === undefined) return err('proof_change')
  const entry = {
    vault,
    key: opened.key,
    kind: opened.kind,
    value: decodeValue(opened),
    by: agentIdOf(writer),
    atMs: wallMsOf(stamp),
    keptBy: agentIdOf(claims.value.keeper),
    keptAtMs: claims.value.atMs,
  }
  return ok(withSource(entry, [opened]))
}

function readProof(proof: unknown): ProofParts | undefined {
  if (typeof proof !== 'object' || proof === null) return undefined
  const fields = proof as Record<string, unknown>
  const { at } = fields
  if (fields.format !== format || fields.version !== 1 || !Number.isSafeInteger(at))
    return undefined
  const parts = byteParts.map((name) => {
    const text = fields[name]
    return [name, typeof text === 'string' ? base64urlDecode(text) : undefined] as const
  })
  if (parts.some(([, bytes]) => bytes === undefined)) return undefined
  return { at, ...Object.fromEntries(parts) } as unknown as ProofParts
}
