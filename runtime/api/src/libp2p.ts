// The published names of `myelin/libp2p`.

export { peerOfCertificate } from '@myelin/libp2p'
