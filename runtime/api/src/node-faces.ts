// The published names of `myelin/node/faces`.

export {
  AgentFabric,
  DiscoveryMethod,
  Encryption,
  type FabricDeliveryOptions,
  type FabricHandler,
  type FabricMessage,
  type FabricResponse,
  MessageType,
  NeuralComm,
  NeuralCommBuilder,
  type StreamMessage,
  Transport,
} from '@myelin/node/faces'
