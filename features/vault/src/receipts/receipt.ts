// Receipts (RFC 9942): an agent signs that its copy of a vault contains a batch. The signature covers
// the root of the Merkle tree over the ids of all its batches. Size and index are not signed there,
// so the size is in the protected header as well, together with the vault.

import { err, ok, type Result } from '@myelin/base'
import { merkleLeafHash, merkleNodeHash, type TreeHead, verifyEd25519 } from '@myelin/crypto'
import { CborTag, type CborValue, decodeCbor, encodeCbor } from '@myelin/wire/cbor'

const labels = { algorithm: 1, keyId: 4, structure: 395, proofs: 396, inclusion: -1 } as const
/** Registered labels end there, so ours are texts. */
const own = { vault: 'vault', size: 'size', time: 'time' } as const
const edDsa = -8
const sha256Tree = 1
const coseSign1 = 18
const hashesMax = 64

export interface ReceiptClaims {
  /** The public key of the agent that has the batch. */
  readonly keeper: Uint8Array
  readonly vault: Uint8Array
  /** How many batches its copy had. */
  readonly size: number
  readonly atMs: number
}

export type ReceiptFault = 'receipt_malformed' | 'receipt_invalid'

/** Encodes a receipt for the batch at `index` of the tree. */
export async function signReceipt(
  claims: ReceiptClaims,
  {
    index,
    root,
    path,
  }: { readonly index: number; readonly root: Uint8Array; readonly path: readonly Uint8Array[] },
  sign: (message: Uint8Array) => Uint8Array | Promise<Uint8Array>,
): Promise<Uint8Array> {
  const header = encodeCbor(
    new Map<CborValue, CborValue>([
      [labels.algorithm, edDsa],
      [labels.keyId, claims.keeper],
      [labels.structure, sha256Tree],
      [own.vault, claims.vault],
      [own.size, claims.size],
      [own.time, claims.atMs],
    ]),
  )
  const proof = encodeCbor([claims.size, index, path])
  const proofs = new Map([[labels.proofs, new Map([[labels.inclusion, [proof]]])]])
  const signature = await sign(toBeSigned(header, root))
  return encodeCbor(new CborTag(coseSign1, [header, proofs, null, signature]))
}

/** Verifies that the agent named in the receipt has had the batch. */
export function verifyReceipt(
  receipt: Uint8Array,
  batchId: Uint8Array,
): Result<ReceiptClaims, ReceiptFault> {
  const read = readReceipt(receipt)
  if (read === undefined) return err('receipt_malformed')
  const { claims, header, proof, signature } = read
  const root = rootOf(batchId, proof)
  const isValid =
    root !== undefined &&
    claims.size === proof.size &&
    verifyEd25519(claims.keeper, toBeSigned(header, root), signature)
  return isValid ? ok(claims) : err('receipt_invalid')
}

interface Proof {
  readonly size: number
  readonly index: number
  readonly path: readonly Uint8Array[]
}

function readReceipt(bytes: Uint8Array) {
  const decoded = decodeCbor(bytes)
  if (!decoded.ok || !(decoded.value instanceof CborTag) || decoded.value.tag !== coseSign1)
    return undefined
  const { value } = decoded.value
  if (!Array.isArray(value) || value.length !== 4) return undefined
  const [header, unprotected, payload, signature] = value
  if (!(header instanceof Uint8Array) || !(signature instanceof Uint8Array) || payload !== null)
    return undefined
  const claims = readClaims(header)
  const proof = readProof(unprotected)
  return claims && proof && { claims, header, proof, signature }
}

function readClaims(header: Uint8Array): ReceiptClaims | undefined {
  const decoded = decodeCbor(header)
  if (!decoded.ok || !(decoded.value instanceof Map)) return undefined
  const at = (label: CborValue) => (decoded.value as ReadonlyMap<CborValue, CborValue>).get(label)
  const [keeper, vault] = [at(labels.keyId), at(own.vault)]
  const [size, atMs] = [at(own.size), at(own.time)]
  const isSound =
    at(labels.algorithm) === edDsa &&
    at(labels.structure) === sha256Tree &&
    keeper instanceof Uint8Array &&
    vault instanceof Uint8Array &&
    typeof size === 'number' &&
    typeof atMs === 'number'
  return isSound ? { keeper, vault, size, atMs } : undefined
}

function readProof(unprotected: CborValue): Proof | undefined {
  const proofs = unprotected instanceof Map ? unprotected.get(labels.proofs) : undefined
  const inclusion = proofs instanceof Map ? proofs.get(labels.inclusion) : undefined
  const [encoded] = Array.isArray(inclusion) ? inclusion : []
  const decoded = encoded instanceof Uint8Array ? decodeCbor(encoded) : undefined
  if (!decoded?.ok || !Array.isArray(decoded.value)) return undefined
  const [size, index, path] = decoded.value
  const isSound =
    typeof size === 'number' &&
    typeof index === 'number' &&
    index < size &&
    Array.isArray(path) &&
    path.length <= hashesMax &&
    path.every((hash) => hash instanceof Uint8Array && hash.length === 32)
  return isSound ? { size, index, path } : undefined
}

/** RFC 9162 §2.1.3.2. Undefined if the path has the wrong length. */
function rootOf(entry: Uint8Array, { size, index, path }: Proof): TreeHead['root'] | undefined {
  let [fn, sn] = [index, size - 1]
  let hash = merkleLeafHash(entry)
  for (const sibling of path) {
    if (sn === 0) return undefined
    if (fn % 2 === 1 || fn === sn) {
      hash = merkleNodeHash(sibling, hash)
      while (fn % 2 === 0 && fn !== 0) [fn, sn] = [Math.floor(fn / 2), Math.floor(sn / 2)]
    } else hash = merkleNodeHash(hash, sibling)
    ;[fn, sn] = [Math.floor(fn / 2), Math.floor(sn / 2)]
  }
  return sn === 0 ? hash : undefined
}

/** RFC 9052 §4.4. The payload is the root, which is not in the receipt. */
function toBeSigned(header: Uint8Array, root: Uint8Array): Uint8Array {
  return encodeCbor(['Signature1', header, new Uint8Array(0), root])
}
