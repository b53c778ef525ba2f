// The published names of `myelin/gateway`.

export {
  GatewayError,
  type GatewayErrorCode,
  type MetricsServer,
  type MetricsServerOptions,
  type NnpAdmission,
  type NnpCandidate,
  type NnpDataType,
  type NnpEndpoint,
  type NnpEndpointOptions,
  type NnpGrant,
  type NnpParts,
  type NnpPeer,
  nnpEndpoint,
  nnpPorts,
  serveMetrics,
} from '@myelin/gateway'
