// The published names of `myelin/gateway/bridges`.

export {
  Crossing,
  type CrossingOptions,
  type HttpBridge,
  type HttpBridgeOptions,
  httpBridge,
} from '@myelin/bridges'
