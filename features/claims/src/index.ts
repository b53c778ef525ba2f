/** Checks proofs of claims without a network. */
export { type ClaimProof, verifyClaim } from './claim-proof.ts'
