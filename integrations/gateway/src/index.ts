/**
 * Gateways for peers and programs that do not speak Myelin's own protocol: the neural network
 * protocol, and metrics over HTTP.
 *
 * ```ts
 * // Fragment: an agent supplies the options. docs/reference/neural-network-protocol.md has a program.
 * import { type NnpEndpointOptions, nnpEndpoint } from '@myelin/gateway'
 *
 * declare const options: NnpEndpointOptions
 *
 * await using nnp = nnpEndpoint(options)
 * const { agent } = await nnp.connect('/ip4/192.0.2.1/tcp/8443/tls')
 * await nnp.send(agent, 'forward-data', { layer: 0, values: new Float32Array([0.5, -1]) })
 * ```
 */
export { GatewayError } from './errors.ts'
export { type MetricsServer, serveMetrics } from './metrics-server.ts'
export { type NnpEndpoint, nnpEndpoint } from './nnp-endpoint.ts'
export type { NnpAdmission, NnpParts } from './nnp-ports.ts'
