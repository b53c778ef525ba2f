/**
 * The rules of Betanet 1.1 beside its transport: paths, first peers, names, vouchers and votes. They are pure
 * functions for programs that take part in that network. Agents do not use them, and you bring the chains, mints and
 * routers yourself.
 *
 * ```ts
 * import { systemRandom } from '@myelin/base/system'
 * import { Ed25519KeyPair } from '@myelin/crypto'
 * import { encodeAlias, judgeAlias } from '@myelin/privacy/betanet'
 *
 * using key = Ed25519KeyPair.generate(systemRandom)
 * const record = encodeAlias(key, { sequence: 1n, expiresSeconds: 4_000_000_000 })
 * console.log(judgeAlias(record, { finality: { isFinalOnFilecoin: true }, nowMs: 1.8e12 }))
 * // prints: alias_not_final
 * ```
 */
export { findWork } from '@myelin/crypto/work'
export { betanetAlgorithms } from './algorithms.ts'
export {
  BootstrapGate,
  betanetPeerId,
  bootstrapTask,
  findSeeds,
  rendezvousIds,
  type SeedSource,
} from './bootstrap.ts'
export { activationMs, cappedWeights, judgeVote, type Voter, voterWeight } from './governance.ts'
export { type AliasEvidence, advanceMessage, encodeAlias, judgeAlias, serviceUrl } from './names.ts'
export { PathSet } from './path-set.ts'
export { encodeTransition, TransitionGate } from './transition.ts'
export { judgeMint, judgeVoucher, mayRedeem } from './vouchers.ts'
