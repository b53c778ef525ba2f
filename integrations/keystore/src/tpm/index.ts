/**
 * Keys that a TPM 2.0 has wrapped, and quotes about the software of its machine.
 *
 * ```ts
 * // Fragment: it needs a TPM.
 * import { randomBytes } from 'node:crypto'
 * import { fileStore } from 'myelin/base/system'
 * import { tpmKeys, verifyQuote } from 'myelin/keystore/tpm'
 *
 * await using keys = await tpmKeys({ store: fileStore('machine') })
 * const publicKey = await keys.attestationKey()
 * const nonce = randomBytes(32)
 * const quote = await keys.quote({ nonce, pcrs: [0, 2, 4, 7] })
 * console.log(verifyQuote(quote, { publicKey, nonce }))
 * ```
 */
export { type EndorsedTpm, endorsedTpm, type TpmEndorsement } from './endorsed-quote.ts'
export {
  type PcrValue,
  type Quote,
  type QuotedState,
  type QuoteExpectations,
  type QuoteFault,
  verifyQuote,
} from './quote.ts'
export { type QuoteOptions, type TpmKeys, type TpmOptions, tpmKeys } from './tpm-keys.ts'
