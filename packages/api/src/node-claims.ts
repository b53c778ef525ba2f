/**
 * Checks what agents have decided on a claim, without taking part.
 *
 * ```ts
 * // Fragment: it needs a proof that `myelin claim prove` has written.
 * import { readFileSync } from 'node:fs'
 * import { verifyClaim } from 'myelin/node/claims'
 *
 * const verified = verifyClaim(JSON.parse(readFileSync('proof.json', 'utf8')))
 * if (verified.ok) console.log(verified.value.holding.owner, verified.value.signers.length)
 * ```
 */

export type { BudgetHolding, Holding, NameHolding } from '@myelin/claims'
export { type ClaimProof, type ProvenClaim, verifyClaim } from '@myelin/claims'
