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
  type BootstrapFault,
  BootstrapGate,
  betanetPeerId,
  bootstrapTask,
  findSeeds,
  type Origin,
  rendezvousIds,
  type SeedSource,
  seedSources,
} from './bootstrap.ts'
export {
  activationMs,
  cappedWeights,
  judgeVote,
  type NetworkHealth,
  type VoteFault,
  type Voter,
  voterWeight,
} from './governance.ts'
export {
  type Alias,
  type AliasEvidence,
  type AliasFault,
  advanceMessage,
  encodeAlias,
  type Finality,
  judgeAlias,
  serviceUrl,
} from './names.ts'
export { type Path, PathSet } from './path-set.ts'
export {
  encodeTransition,
  type Transition,
  type TransitionFault,
  TransitionGate,
} from './transition.ts'
export {
  advertTask,
  judgeMint,
  judgeVoucher,
  keysetId,
  type Mint,
  type MintFault,
  mayRedeem,
  type VoucherFault,
  voucherBytes,
} from './vouchers.ts'
