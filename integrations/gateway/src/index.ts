/**
 * Gateways for peers and programs that do not speak Myelin's own protocol: the neural network
 * protocol, and metrics over HTTP.
 *
 * ```ts
 * // Fragment: an agent supplies the options. docs/reference/neural-network-protocol.md has a program.
 * import { type NnpEndpointOptions, nnpEndpoint } from 'myelin/gateway'
 *
 * declare const options: NnpEndpointOptions
 *
 * await using nnp = nnpEndpoint(options)
 * const { agent } = await nnp.connect('/ip4/192.0.2.1/tcp/8443/tls')
 * await nnp.send(agent, 'forward-data', { layer: 0, values: new Float32Array([0.5, -1]) })
 * ```
 */
export { GatewayError, type GatewayErrorCode } from './errors.ts'
export {
  type MetricsServer,
  /** @deprecated Use `MetricsServer`. */
  type MetricsServer as MetricsDoor,
  type MetricsServerOptions,
  /** @deprecated Use `MetricsServerOptions`. */
  type MetricsServerOptions as MetricsDoorOptions,
  serveMetrics,
} from './metrics-server.ts'
export type { NnpDataType } from './nnp-connection.ts'
export {
  type NnpEndpoint,
  /** @deprecated Use `NnpEndpoint`. */
  type NnpEndpoint as NnpDoor,
  type NnpEndpointOptions,
  /** @deprecated Use `NnpEndpointOptions`. */
  type NnpEndpointOptions as NnpDoorOptions,
  nnpEndpoint,
  /** @deprecated Use `nnpEndpoint`. */
  nnpEndpoint as nnpDoor,
  nnpPorts,
} from './nnp-endpoint.ts'
export type { NnpAdmission, NnpCandidate, NnpGrant, NnpParts, NnpPeer } from './nnp-ports.ts'
