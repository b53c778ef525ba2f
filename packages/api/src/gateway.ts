// The published names of `myelin/gateway`.

export {
  GatewayError,
  type GatewayErrorCode,
  type MetricsDoor,
  type MetricsDoorOptions,
  type MetricsServer,
  type MetricsServerOptions,
  type NnpAdmission,
  type NnpCandidate,
  type NnpDataType,
  type NnpDoor,
  type NnpDoorOptions,
  type NnpEndpoint,
  type NnpEndpointOptions,
  type NnpGrant,
  type NnpParts,
  type NnpPeer,
  nnpDoor,
  nnpEndpoint,
  nnpPorts,
  serveMetrics,
} from '@myelin/gateway'
