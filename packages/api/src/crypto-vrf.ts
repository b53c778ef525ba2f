// The published names of `myelin/crypto/vrf`.

export { proveVrf, type VrfProof, type VrfSuiteName, verifyVrf } from '@myelin/crypto/vrf'
