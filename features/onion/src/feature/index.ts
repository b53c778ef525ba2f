// Onion routes as a feature of an agent.

import type { Feature } from '@myelin/feature'
import { hiddenFolder } from '@myelin/feature'
import type { StreamTransport } from '@myelin/transport'
import type { RoutePlace } from '../route-end.ts'
import type { AgentOnion } from './agent-onion.ts'
import type { OnionCore, OnionRoutes } from './onion-routes.ts'
import type { OnionMethods } from './protocol.ts'
import { guardsFile, onionSettings } from './settings.ts'

export { unreachable } from './hidden-peers.ts'
export type { OnionCore } from './onion-routes.ts'

export interface OnionNetwork {
  /** Onion routes, which hide with whom this agent talks (docs/guides/hiding/onion-routing.md). */
  readonly onion: AgentOnion
}

export interface OnionAttachment {
  readonly network: OnionNetwork
  readonly transports: readonly StreamTransport[]
  readonly offers: { readonly onion: boolean }
  /** Another feature sets it, to let routes of others meet at this agent. It is called once. */
  openPlace?: () => Promise<RoutePlace>
  /** Other features keep using them after an `end`, so they are made once. */
  routes?: OnionRoutes
  close(): void
}

export interface OnionShape {
  readonly attached: OnionAttachment
  readonly core: OnionCore
  readonly methods: OnionMethods
}

export const onionRoutes: Feature<OnionRoutes, { onion: typeof onionSettings }, OnionShape> = {
  name: 'onion',
  settings: { onion: onionSettings },
  reservedTypes: ['onion', 'onion-peer'],
  stores: [
    { path: hiddenFolder, writers: 'several', save: 'copy', restore: 'goes on' },
    {
      path: guardsFile,
      opensFeature: false,
      outlivesEnd: true,
      writers: 'several',
      save: 'copy',
      restore: 'goes on',
    },
  ],
  restore: ({ names, original }) =>
    original === undefined && names.some((name) => name.startsWith(`${hiddenFolder}/`))
      ? [
          'Peers that were hidden after the backup are called directly once; to prevent that, add their ids to the setting onion.hide before the first start.',
        ]
      : [],
  isConfigured: ({ core, settings }) =>
    core.configuration.mesh.isOn || settings.onion.hide.length > 0,
  attach: async (host, slot) => {
    const { AgentOnion } = await import('./agent-onion.ts')
    const onion = new AgentOnion(host, slot)
    const { hidden } = AgentOnion.stateOf(onion)
    const { isOn } = host.settings.onion
    onion.start()
    await hidden.load()
    // Before the first listener: the mesh announces the offer earlier than the feature opens.
    if (host.core.configuration.mesh.isOn) onion.serve(isOn)
    const attached: OnionAttachment = {
      network: { onion },
      transports: [onion.transport],
      offers: { onion: isOn },
      close: () => {
        onion[Symbol.dispose]()
        if (slot.running === undefined) attached.routes?.[Symbol.dispose]()
      },
    }
    return attached
  },
  open: async (host, attached) => {
    const { AgentOnion } = await import('./agent-onion.ts')
    const { OnionRoutes } = await import('./onion-routes.ts')
    const place = () => attached.openPlace?.() ?? Promise.reject(new Error('no routes meet here'))
    const state = { ...AgentOnion.stateOf(attached.network.onion), place }
    attached.routes ??= new OnionRoutes(host, state)
    return attached.routes
  },
  control: async () => (await import('./control.ts')).onionControl,
  commandGroups: { onion: 'Onion routing, which hides who talks to whom' },
  commands: {
    'onion hide': async () => (await import('./commands/hide.ts')).onionHide,
    'onion unhide': async () => (await import('./commands/hide.ts')).onionUnhide,
    'onion status': async () => (await import('./commands/status.ts')).onionStatus,
  },
}
