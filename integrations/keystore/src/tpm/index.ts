/**
 * Keys that a TPM 2.0 has wrapped, and quotes about the software of its machine.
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
