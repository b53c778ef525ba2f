// Checks the form of a proof before o1js reads it. Pure.
//
// A proof is an S-expression in base64. It names the size of its circuit, and o1js computes for minutes if that is large. Proofs
// of one circuit differ only in their numbers, so everything else has to be as expected.

import { base64Decode, hexEncode, latin1Decode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { proofChars } from '../limits.ts'

const numbers = /\b0x[0-9A-F]{64}\b|\b[0-9a-f]{16}\b/g
/** SHA-256 of any proof of circuit.ts, with `#` for each number. */
const formHash = 'ce77d6c43529942f6068b4eba2cb5b5d48fded21d68b5ae9ea9020f122f21b15'

export function hasProofForm(proof: string): boolean {
  const bytes = proof.length === proofChars ? base64Decode(proof) : undefined
  if (bytes === undefined) return false
  return hexEncode(sha256(utf8Encode(latin1Decode(bytes).replace(numbers, '#')))) === formHash
}
