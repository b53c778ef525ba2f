// myelin bridge mqtt: connects peers with programs at an MQTT broker.

import { defineBridge } from '../bridge-command.ts'
import { brokerOptions, passwordVariable, runBrokerBridge } from '../broker-bridge.ts'

export const bridgeMqtt = defineBridge({
  name: 'bridge mqtt',
  isService: true,
  runsAgent: true,
  summary: 'Run an agent that connects peers with an MQTT broker.',
  details: [
    'What programs publish to myelin/to/PEER/TYPE goes to the peer, with the rights that the peer has given this agent. Messages of peers appear at myelin/from/PEER/TYPE. A response topic makes a message a request.',
    `It needs the package mqtt. The password of --user comes from the variable ${passwordVariable}.`,
    'For a client certificate, add ?cert=FILE&key=FILE to the address, and &ca=FILE for a private CA.',
  ],
  options: brokerOptions,
  operands: { url: { describes: 'Address of the broker: mqtt://HOST:PORT or mqtts://HOST:PORT.' } },
  examples: [
    'myelin bridge mqtt mqtt://localhost:1883 --mesh',
    'myelin bridge mqtt mqtts://broker.example --home ./sensors --type reading',
  ],
  run: async (context) => {
    const { systemClock: clock } = await import('@myelin/base/system')
    await runBrokerBridge(context, {
      url: context.operands.url,
      schemes: ['mqtt', 'mqtts', 'ws', 'wss'],
      connect: async (options) => {
        const { mqttBus } = await import('../../mqtt-bus.ts')
        return await mqttBus({ ...options, clock })
      },
    })
    return 0
  },
})
