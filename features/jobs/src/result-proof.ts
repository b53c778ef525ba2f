// The signature of a worker under a result. As with receipts, the results of one turn share a signature
// over a Merkle tree (RFC 6962 §2.1), and each proof can be checked alone.
//
//   proof = version(u8 = 1) ‖ worker(32) ‖ leaf ‖ index(u8) ‖ size(u8) ‖ signature(64) ‖ path(n × 32)
//   leaf  = id(16) ‖ fence(u64) ‖ SHA-256(queue ‖ 0 ‖ input) ‖ SHA-256(result)
//   The worker signs "myelin job results 1" ‖ size(u8) ‖ root.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  equalBytes,
  err,
  hexDecode,
  hexEncode,
  latin1Decode,
  ok,
  RecentMap,
  type Result,
  utf8Encode,
  utf8EncodePooled,
} from '@myelin/base'
import { merkleLeafHash, merkleNodeHash, sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { encodeValue } from './values.ts'

const version = 1
const context = utf8Encode('myelin job results 1')
const [keyBytes, idBytes, hashBytes, signatureBytes] = [32, 16, 32, 64]
const leafBytes = idBytes + 8 + 2 * hashBytes
export const proofBytesMax = 3 + keyBytes + leafBytes + signatureBytes + 8 * hashBytes

export type ProofFault =
  | 'proof_malformed'
  | 'proof_signature'
  | 'proof_other_job'
  | 'proof_other_result'

/** What a proof states. */
export interface ProvenResult {
  readonly id: string
  readonly worker: AgentId
  /** The fence of the attempt that has made the result. */
  readonly fence: number
}

export interface ResultSigner {
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

export interface ResultTerms {
  readonly id?: string | undefined
  /** Of `taskDigest`. */
  readonly task: Uint8Array | undefined
  readonly result: Uint8Array
}

/** Signatures that were found valid, with their trees and keys. */
const checked = new RecentMap<string, AgentId | undefined>(64)

export function taskDigest(queue: string, input: Uint8Array): Uint8Array {
  return sha256(utf8EncodePooled(`${queue}\0`), input)
}

export function resultLeaf(
  id: string,
  fence: number,
  task: Uint8Array,
  result: Uint8Array,
): Uint8Array {
  const writer = new ByteWriter(leafBytes).put(hexDecode(id) as Uint8Array).u53(fence)
  return writer.put(task).put(sha256(result)).view()
}

/** Returns a proof for each leaf. */
export async function signResults(
  leaves: readonly Uint8Array[],
  signer: ResultSigner,
): Promise<readonly Uint8Array[]> {
  const levels: Uint8Array[][] = []
  let nodes = leaves.map(merkleLeafHash)
  for (; nodes.length > 1; nodes = parentsOf(nodes)) levels.push(nodes)
  const size = leaves.length
  const signature = await signer.sign(concatBytes(context, Uint8Array.of(size), ...nodes))
  return leaves.map((leaf, index) => {
    const writer = new ByteWriter(proofBytesMax).u8(version).put(signer.publicKey).put(leaf)
    writer.u8(index).u8(size).put(signature)
    for (const [level, hashes] of levels.entries()) {
      const sibling = hashes[(index >> level) ^ 1]
      if (sibling !== undefined) writer.put(sibling)
    }
    return writer.view()
  })
}

/**
 * Checks offline that a worker has signed this result for this input. Compare `worker` with the
 * agents that you trust, because any key can sign.
 */
export function verifyJobResult(
  proof: Uint8Array,
  job: { readonly queue: string; readonly input: unknown; readonly result: unknown },
): Result<ProvenResult, ProofFault> {
  const task = taskDigest(job.queue, encodeValue('input', job.input))
  return checkResult(proof, { task, result: encodeValue('result', job.result) })
}

/** Tells the signers of proofs apart, without any check. */
export function signerKeyOf(proof: Uint8Array): string {
  return hexEncode(proof.subarray(1, 1 + keyBytes))
}

export function checkResult(
  proof: Uint8Array,
  terms: ResultTerms,
): Result<ProvenResult, ProofFault> {
  const reader = new ByteReader(proof)
  if (reader.u8() !== version) return err('proof_malformed')
  const key = reader.take(keyBytes)
  const [id, fence] = [hexEncode(reader.take(idBytes)), reader.u53()]
  const [task, result] = [reader.take(hashBytes), reader.take(hashBytes)]
  const leaf = reader.bytes.subarray(1 + keyBytes, reader.offset)
  const [index, size, signature] = [reader.u8(), reader.u8(), reader.take(signatureBytes)]
  if (!reader.isValid || index >= size) return err('proof_malformed')
  let root = merkleLeafHash(leaf)
  for (let [at, last] = [index, size - 1]; last > 0; at >>= 1, last >>= 1) {
    if (at % 2 === 0 && at === last) continue
    const sibling = reader.take(hashBytes)
    if (!reader.isValid) return err('proof_malformed')
    root = at % 2 === 0 ? merkleNodeHash(root, sibling) : merkleNodeHash(sibling, root)
  }
  if (!reader.isComplete) return err('proof_malformed')
  const isSameTask = terms.task === undefined || equalBytes(terms.task, task)
  if (!isSameTask || (terms.id ?? id) !== id) return err('proof_other_job')
  if (!equalBytes(sha256(terms.result), result)) return err('proof_other_result')
  const name = `${size} ${latin1Decode(root)}${latin1Decode(key)}${latin1Decode(signature)}`
  const worker = checked.take(name, () => {
    const signed = concatBytes(context, Uint8Array.of(size), root)
    return verifyEd25519(key, signed, signature) ? agentIdOf(key) : undefined
  })
  return worker === undefined ? err('proof_signature') : ok({ id, worker, fence })
}

/** A last node without a sibling rises as it is. */
function parentsOf(nodes: readonly Uint8Array[]): Uint8Array[] {
  const parents: Uint8Array[] = []
  for (let i = 0; i < nodes.length; i += 2) {
    const [left, right] = [nodes[i] as Uint8Array, nodes[i + 1]]
    parents.push(right === undefined ? left : merkleNodeHash(left, right))
  }
  return parents
}
