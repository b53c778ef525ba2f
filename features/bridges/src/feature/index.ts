// Bridges as a feature. Each runs an agent of its own, so the feature has only commands and their health.

import type { Feature } from '@myelin/feature'
import type { BridgeHost } from './bridge-command.ts'

export const bridges: Feature<
  object,
  Record<never, never>,
  { readonly commandHost: BridgeHost }
> = {
  name: 'bridges',
  attach: ({ fabric }) => ({
    health: async () =>
      (await import('./running-bridges.ts')).runningBridges.get(fabric.id)?.health() ?? [],
  }),
  commandGroups: { bridge: 'Bridges to HTTP, MQTT and NATS' },
  commands: {
    'bridge http': async () => (await import('./commands/http.ts')).bridgeHttp,
    'bridge mqtt': async () => (await import('./commands/mqtt.ts')).bridgeMqtt,
    'bridge nats': async () => (await import('./commands/nats.ts')).bridgeNats,
  },
}
