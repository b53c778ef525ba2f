/**
 * Bridges to programs that speak HTTP, MQTT or NATS. The client of a broker is loaded
 * when its bridge connects.
 *
 * ```ts
 * import { createAgent } from 'myelin'
 * import { systemClock as clock } from 'myelin/base/system'
 * import { Crossing, httpBridge } from 'myelin/gateway/bridges'
 *
 * await using agent = await createAgent({ name: 'web' })
 * const crossing = new Crossing({ agent, types: ['data'], nameOf: () => '' })
 * const authorization = `Bearer ${crypto.randomUUID()}`
 * await using bridge = await httpBridge({
 *   crossing,
 *   clock,
 *   port: 0,
 *   admits: ({ headers }) => headers.authorization === authorization,
 * })
 * console.log(bridge.url) // prints: http://127.0.0.1:…
 * ```
 */
export type { BrokerOptions } from './broker-link.ts'
export type { Bus, BusMessage } from './bus.ts'
export { bridgeBus } from './bus-bridge.ts'
export { Crossing, type CrossingOptions } from './crossing.ts'
export { type HttpBridge, type HttpBridgeOptions, httpBridge } from './http-bridge.ts'
export { mqttBus } from './mqtt-bus.ts'
export { natsBus } from './nats-bus.ts'
