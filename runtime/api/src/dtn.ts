// The published names of `myelin/dtn`.

export {
  addConfidentiality,
  addIntegrity,
  BitChatMesh,
  type BitChatOptions,
  type Bundle,
  type BundleHandler,
  type BundleId,
  type BundleLink,
  BundleNode,
  type BundleNodeOptions,
  type ConfidentialityOptions,
  type Endpoint,
  type IntegrityOptions,
  type OutgoingBundle,
  type Radio,
  type RadioAnswer,
  type RadioPeer,
} from '@myelin/dtn'
