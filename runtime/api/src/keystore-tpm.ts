// The published names of `myelin/keystore/tpm`.

export { type TpmKeys, type TpmOptions, tpmKeys } from '@myelin/keystore/tpm'
