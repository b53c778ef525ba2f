/** Checks proofs of claims without a network. */
export { type ClaimProof, type ProvenClaim, verifyClaim } from './claim-proof.ts'
export type { Handover } from './handover.ts'
export type { BudgetHolding, Holding, NameHolding } from './holding.ts'
