/**
 * Two other interfaces to an agent: the builder of a neural communication layer, and one call that reaches a peer by any path.
 * Both are thin: `comm.agent` and `fabric.agent` give access to everything else.
 *
 * ```ts
 * import { Encryption, MessageType, NeuralCommBuilder, Transport } from 'myelin/node/faces'
 *
 * const builder = () =>
 *   new NeuralCommBuilder().transport(Transport.Tcp).encryption(Encryption.ChaCha20Poly1305)
 * await using alice = await builder().maxConnections(1000).build()
 * await using bob = await builder().build()
 * await bob.agent.join(await alice.agent.invite())
 *
 * const messages = alice.messageStream()
 * const sent = bob.sendMessage(alice.agent.id, MessageType.StatusUpdate, { state: 'ready' })
 * for await (const { messageType, payload } of messages) {
 *   console.log(messageType, payload) // prints: status-update { state: 'ready' }
 *   break
 * }
 * await sent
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
