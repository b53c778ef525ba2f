/**
 * BBS signatures (draft-irtf-cfrg-bbs-signatures), and credentials that prove capabilities without a name.
 * The authority signs them, and the feature `credentials` shows and verifies them.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { CredentialScheme } from '@myelin/bbs'
 *
 * await using scheme = new CredentialScheme()
 * const { secretKey, publicKey } = await scheme.keysOf(crypto.getRandomValues(new Uint8Array(32)))
 * const terms = { network: 'example', day: 20_000, publicKey }
 * const credential = await scheme.issue(terms, secretKey, 0x09)
 * const showing = { shown: 0x08, binding: new Uint8Array(32) }
 * console.log(await scheme.isProof(await scheme.prove(credential, showing), terms, showing))
 * ```
 */

export {
  type Credential,
  CredentialScheme,
  type CredentialTerms,
  dayOf,
  headerOf,
  messagesOf,
  proofBytesOf,
} from './credential-scheme.ts'
export { dayMs, earlyMs } from './limits.ts'
export { type BbsThread, bbsThread } from './start-thread.ts'
export type { BbsSuite } from './tasks.ts'
