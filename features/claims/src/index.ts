/** Checks proofs of claims without a network. Programs import it as `myelin/node/claims`. */
export { type ClaimProof, type ProvenClaim, verifyClaim } from './claim-proof.ts'
export type { Handover } from './handover.ts'
export type { BudgetHolding, Holding, NameHolding } from './holding.ts'
