// myelin bridge nats: connects peers with programs at a NATS server.

import { defineBridge } from '../bridge-command.ts'
import { brokerOptions, passwordVariable, runBrokerBridge } from '../broker-bridge.ts'

export const bridgeNats = defineBridge({
  name: 'bridge nats',
  isService: true,
  runsAgent: true,
  summary: 'Run an agent that connects peers with a NATS server.',
  details: [
    'What programs publish to myelin.to.PEER.TYPE goes to the peer, with the rights that the peer has given this agent. Messages of peers appear at myelin.from.PEER.TYPE. Requests are answered in both directions.',
    `It needs the package @nats-io/transport-node. The password of --user comes from the variable ${passwordVariable}.`,
    'For other logins, add ?token-file=FILE, creds-file=FILE or nkey-file=FILE to the address. For a client certificate, add cert=FILE&key=FILE, and ca=FILE for a private CA.',
  ],
  options: brokerOptions,
  operands: { url: { describes: 'Address of the server: nats://HOST:PORT or tls://HOST:PORT.' } },
  examples: ['myelin bridge nats nats://localhost:4222 --mesh'],
  run: async (context) => {
    await runBrokerBridge(context, {
      url: context.operands.url,
      schemes: ['nats', 'tls'],
      connect: async (options) => {
        const { natsBus } = await import('../../nats-bus.ts')
        return await natsBus(options)
      },
    })
    return 0
  },
})
