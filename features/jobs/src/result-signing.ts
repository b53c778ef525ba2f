// Collects the results of one turn, so that they share a signature.

import type { Clock } from '@myelin/base'
import { atEndOfTurn } from '@myelin/base'
import { signedResultsMax } from './limits.ts'
import { type ResultSigner, signResults } from './result-proof.ts'

interface Batch {
  readonly leaves: Uint8Array[]
  readonly proofs: Promise<readonly Uint8Array[]>
}

/** Returns a function that resolves with the proof for a leaf. */
export function signingInTurns(
  signer: ResultSigner,
  clock: Clock,
): (leaf: Uint8Array) => Promise<Uint8Array> {
  let open: Batch | undefined
  const begin = (): Batch => {
    const leaves: Uint8Array[] = []
    const proofs = new Promise<readonly Uint8Array[]>((resolve) =>
      atEndOfTurn(clock, () => {
        if (open?.leaves === leaves) open = undefined
        resolve(signResults(leaves, signer))
      }),
    )
    return { leaves, proofs }
  }
  return async (leaf) => {
    if (open === undefined || open.leaves.length >= signedResultsMax) open = begin()
    const { leaves, proofs } = open
    const index = leaves.push(leaf) - 1
    return (await proofs)[index] as Uint8Array
  }
}
