/**
 * Gateways for peers and programs that do not speak Myelin's own protocol: the neural network
 * protocol, and metrics over HTTP.
 */
export { GatewayError } from './errors.ts'
export { type MetricsServer, serveMetrics } from './metrics-server.ts'
export { type NnpEndpoint, nnpEndpoint } from './nnp-endpoint.ts'
export type { NnpAdmission, NnpParts } from './nnp-ports.ts'
