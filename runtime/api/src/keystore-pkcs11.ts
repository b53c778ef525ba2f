// The published names of `myelin/keystore/pkcs11`.

export { type Pkcs11Options, pkcs11Keys } from '@myelin/keystore/pkcs11'
