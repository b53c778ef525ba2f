// Bridges as a feature. Each runs an agent of its own, so the feature has only commands and their health.

import type { Feature, HealthLine } from '@myelin/feature'
import type { BridgeHost } from './bridge-command.ts'

/** The bridges that commands run in this process, by the id of their agent. */
export const runningBridges = new Map<string, { health(): readonly HealthLine[] }>()

export const bridges: Feature<
  object,
  Record<never, never>,
  { readonly commandHost: BridgeHost }
> = {
  name: 'bridges',
  attach: ({ fabric }) => ({
    health: async () => runningBridges.get(fabric.id)?.health() ?? [],
    close: () => runningBridges.delete(fabric.id),
  }),
  commandGroups: { bridge: 'Bridges to HTTP, MQTT and NATS' },
  commands: {
    'bridge http': async () => (await import('./commands/http.ts')).bridgeHttp,
    'bridge mqtt': async () => (await import('./commands/mqtt.ts')).bridgeMqtt,
    'bridge nats': async () => (await import('./commands/nats.ts')).bridgeNats,
  },
}
