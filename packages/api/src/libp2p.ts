// The published names of `myelin/libp2p`.

export {
  decodePeerKey,
  Libp2pError,
  type Libp2pErrorCode,
  libp2pPackages,
  type NatStatus,
  openP2PNode,
  type P2PConfig,
  type P2PEvent,
  type P2PNode,
  type P2PNodeParts,
  type P2PPeer,
  type PeerCertificateFault,
  type PeerKey,
  type PeerKeyFault,
  peerOfCertificate,
  type RelayLimits,
} from '@myelin/libp2p'
