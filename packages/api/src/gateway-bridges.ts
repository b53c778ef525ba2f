// The published names of `myelin/gateway/bridges`.

export {
  type Arrival,
  type Author,
  type BridgeAgent,
  type BrokerOptions,
  type Bus,
  type BusBridgeOptions,
  type BusMessage,
  bridgeBus,
  Crossing,
  type CrossingOptions,
  type HandOver,
  type HttpBridge,
  type HttpBridgeOptions,
  httpBridge,
  mqttBus,
  natsBus,
} from '@myelin/bridges'
