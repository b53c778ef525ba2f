// The published names of `myelin/keystore/tpm`.

export {
  type EndorsedTpm,
  endorsedTpm,
  type PcrValue,
  type Quote,
  type QuotedState,
  type QuoteExpectations,
  type QuoteFault,
  type QuoteOptions,
  type TpmEndorsement,
  type TpmKeys,
  type TpmOptions,
  tpmKeys,
  verifyQuote,
} from '@myelin/keystore/tpm'
