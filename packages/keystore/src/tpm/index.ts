/**
 * Keys that a TPM 2.0 has wrapped, and quotes about the software of its machine.
 */
export { endorsedTpm } from './endorsed-quote.ts'
export { type PcrValue, type Quote, type QuoteFault, verifyQuote } from './quote.ts'
export { type TpmKeys, type TpmOptions, tpmKeys } from './tpm-keys.ts'
