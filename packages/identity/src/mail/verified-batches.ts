// Remembers the trees of batches whose signature was verified (signed-batch.ts). So only one
// signature is verified for each batch, and each further envelope takes one or two hashes. The
// batches that were not used for the longest time are forgotten.

import { equalBytes, latin1Decode, RecentMap } from '@myelin/base'
import { merkleHashBytes, merkleNodeHash, verifyEd25519, verifyEd25519Apart } from '@myelin/crypto'
import type { Envelope } from '@myelin/wire'
import { batchEnvelopesMax } from '../limits.ts'
import { batchSigningBytes, proofHeadBytes } from './signed-batch.ts'

/** Claims that an envelope belongs to a batch. Make one for each envelope. */
export interface BatchClaim {
  /** Identifies the batch by its sender, signature and count. */
  readonly batch: string
  readonly envelope: Pick<Envelope, 'from' | 'signature'>
  readonly proof: Uint8Array
  readonly leaf: Uint8Array
}

/** Makes a claim from a decoded envelope and the results of `splitBatched` and `batchLeaf`. */
export function claimOfBatch(
  envelope: Pick<Envelope, 'from' | 'signature'>,
  { proof, leaf }: { readonly proof: Uint8Array; readonly leaf: Uint8Array },
): BatchClaim {
  const { from, signature } = envelope
  const name =
    latin1Decode(from) + latin1Decode(signature) + String.fromCharCode(proof[0] as number)
  return { batch: name, envelope, proof, leaf }
}

/** The nodes of the tree for a batch of maximum size. */
const nodesMax = 2 * batchEnvelopesMax - 1

/** The known hashes of one batch. If a node is known, so are its sibling and all nodes above. */
class Tree {
  /** They are in one array, because many small ones take five times the memory. */
  readonly #hashes = new Uint8Array(nodesMax * merkleHashBytes)
  readonly #isKnown = new Uint8Array(nodesMax)

  get(place: number): Uint8Array | undefined {
    const start = place * merkleHashBytes
    return this.#isKnown[place] === 1
      ? this.#hashes.subarray(start, start + merkleHashBytes)
      : undefined
  }

  set(place: number, hash: Uint8Array): void {
    this.#hashes.set(hash, place * merkleHashBytes)
    this.#isKnown[place] = 1
  }
}

/** Verifies envelopes of batches, with one signature check for each batch. */
export class VerifiedBatches {
  readonly #known: RecentMap<string, Tree>
  /** Roots that another thread is verifying. */
  readonly #pending = new Map<string, Promise<boolean>>()

  constructor(capacity: number) {
    this.#known = new RecentMap(capacity)
  }

  /** Whether the signature of the batch was verified before, so that `check` is fast. */
  knows(claim: BatchClaim): boolean {
    return this.#known.get(claim.batch) !== undefined
  }

  /** Whether the sender has signed a batch with this envelope at this place. */
  check(claim: BatchClaim): boolean {
    return this.#judge(claim, (root) => verifyEd25519(...signatureOver(root, claim)))
  }

  /**
   * Does the same, but verifies the signature in another thread, once for all callers that wait for
   * it.
   */
  async checkApart(claim: BatchClaim): Promise<boolean> {
    const root = climb(claim, undefined, [])
    if (root === undefined) return false
    const key = claim.batch + latin1Decode(root)
    const pending = this.#pending.get(key) ?? verifyEd25519Apart(...signatureOver(root, claim))
    this.#pending.set(key, pending)
    const isGenuine = await pending
    this.#pending.delete(key)
    return this.#judge(claim, () => isGenuine)
  }

  #judge(claim: BatchClaim, verify: (root: Uint8Array) => boolean): boolean {
    const known = this.#known.get(claim.batch)
    const passed: [number, Uint8Array][] = []
    const root = climb(claim, known, passed)
    if (root === undefined || (known === undefined && !verify(root))) return false
    const tree = known ?? new Tree()
    for (const [place, hash] of passed) tree.set(place, hash)
    if (known === undefined) this.#known.set(claim.batch, tree)
    return true
  }
}

/**
 * Computes the hashes from the leaf up to the root or the first known node. From there on, the
 * proof has to match the known nodes, so that an envelope has only one proof. Returns undefined if
 * something differs. `passed` gets the new nodes.
 */
function climb(
  { proof, leaf }: BatchClaim,
  known: Tree | undefined,
  passed: [number, Uint8Array][],
): Uint8Array | undefined {
  let [width = 0, index = 0] = proof
  let at = proofHeadBytes
  let hash = leaf
  let isKnown = false
  for (let level = 0; ; level += 1) {
    // The leaves come first, then the level above them, and so on. The indexes of siblings differ
    // in the last bit.
    const place = nodesMax + 1 - ((nodesMax + 1) >> level) + index
    const own = known?.get(place)
    if (!isKnown && own !== undefined && !equalBytes(own, hash)) return undefined
    isKnown = own !== undefined
    if (!isKnown) passed.push([place, hash])
    if (width <= 1) return hash
    if ((index ^ 1) < width) {
      const sibling = proof.subarray(at, at + merkleHashBytes)
      at += merkleHashBytes
      if (!isKnown) {
        passed.push([place ^ 1, sibling])
        hash = index % 2 === 0 ? merkleNodeHash(hash, sibling) : merkleNodeHash(sibling, hash)
      } else if (!equalBytes(sibling, known?.get(place ^ 1) as Uint8Array)) return undefined
    }
    index >>= 1
    width = (width + 1) >> 1
  }
}

function signatureOver(
  root: Uint8Array,
  { envelope, proof }: BatchClaim,
): [publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array] {
  return [envelope.from, batchSigningBytes(proof[0] as number, root), envelope.signature]
}
