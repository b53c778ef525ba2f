// Makes the proof of an entry from a copy. `receipts/proof.ts` has its format, and checks it.

import type { Clock } from '@myelin/base'
import { sealedHashOf, splitContent } from './batches/content.ts'
import { VaultError } from './errors.ts'
import type { StoredBatch, VaultSigner, VaultStore } from './ports.ts'
import type { BatchTree } from './receipts/batch-tree.ts'
import { encodeProof, type VaultProof } from './receipts/proof.ts'
import { signReceipt } from './receipts/receipt.ts'
import type { Entries, Piece, PlacedChange } from './replica/entries.ts'

export interface ProvingParts {
  /** The id of the vault. */
  readonly id: Uint8Array
  readonly store: VaultStore
  readonly entries: Pick<Entries, 'pieceOf'>
  readonly tree: BatchTree
  readonly signer: VaultSigner
  readonly clock: Pick<Clock, 'wallMs'>
}

/** Proves the newest of the changes of which the entry `key` consists. */
export async function proveEntry(
  { id, store, entries, tree, signer, clock }: ProvingParts,
  key: string,
  changes: readonly PlacedChange[],
): Promise<VaultProof> {
  const sorted = changes.toSorted((a, b) => b.cell.stamp - a.cell.stamp)
  // If the entry has a value beside its updates, that is what `get` gives.
  const newest = sorted.find(({ kind }) => kind === 'set' || kind === 'add') ?? sorted[0]
  if (newest === undefined) throw new VaultError('VAULT_INPUT', `there is no entry "${key}"`)
  const { place: position, at } = newest.cell
  const { head, signature, content } = store.batch(position) as StoredBatch
  const { bytes: change, salt } = entries.pieceOf(newest.cell) as Piece
  const { size, root } = tree.head()
  const claims = { keeper: signer.publicKey, vault: id, size, atMs: clock.wallMs() }
  const inclusion = { index: position - 1, root, path: tree.prove(position, size) }
  // The receipt says that this copy has the batches.
  await store.settled()
  const receipt = await signReceipt(claims, inclusion, (bytes) => signer.sign(bytes))
  const [{ index }, sealedHash] = [splitContent(content), sealedHashOf(content)]
  return encodeProof({ head, signature, index, sealedHash, at, change, salt, receipt })
}
