/**
 * Two other interfaces to an agent: the builder of a neural communication layer, and one call that reaches a peer by any path.
 * Both are thin: `comm.agent` and `fabric.agent` give access to everything else.
 *
 * ```ts
 * import { DiscoveryMethod, Encryption, MessageType, NeuralCommBuilder, Transport } from 'myelin/node/faces'
 *
 * await using comm = await new NeuralCommBuilder()
 *   .transport(Transport.Tcp)
 *   .encryption(Encryption.ChaCha20Poly1305)
 *   .discovery(DiscoveryMethod.MDns)
 *   .maxConnections(1000)
 *   .build()
 * for await (const message of comm.messageStream()) {
 *   if (message.messageType === MessageType.StatusUpdate) console.log(message.payload)
 *   break
 * }
 * ```
 */
export {
  AgentFabric,
  type FabricDeliveryOptions,
  type FabricHandler,
  type FabricMessage,
  type FabricResponse,
} from './agent-fabric.ts'
export {
  DiscoveryMethod,
  Encryption,
  MessageType,
  NeuralComm,
  NeuralCommBuilder,
  type StreamMessage,
  Transport,
} from './neural-comm.ts'
