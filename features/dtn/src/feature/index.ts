// Bundles and BitChat as a feature of an agent. Only its settings open it: an agent whose owner has
// turned it off carries no bundles, even if some are still stored.

import type { Feature } from '@myelin/feature'
import type { AgentBundles } from './agent-bundles.ts'
import type { SendHost } from './commands/send.ts'
import type { BundleCore } from './host.ts'
import type { BundleMethods } from './protocol.ts'
import { type BundleSettings, settings } from './settings.ts'

export interface BundleNetwork {
  /** The bundle network (docs/guides/networks/delay-tolerant-networking.md). */
  readonly bundles: AgentBundles | undefined
}

interface Shape {
  readonly attached: { readonly network: BundleNetwork }
  readonly methods: BundleMethods
  readonly core: BundleCore
  readonly commandHost: SendHost
}

export const bundles: Feature<AgentBundles, typeof settings, Shape> = {
  name: 'bundles',
  settings,
  forOneCall: (given) => ({
    dtn: { ...given.dtn, isOn: isOn(given), listen: [], neighbours: [] },
    bitchat: { ...given.bitchat, radios: [] },
  }),
  daemonOptions: {
    bitchat: {
      setting: 'bitchat.radios',
      kind: 'text',
      value: 'RADIO',
      repeats: true,
      describes:
        'Join a radio mesh that carries mail: lan, or a Bluetooth controller such as /dev/ttyACM0 (setting bitchat.radios).',
    },
  },
  reservedTypes: ['bundle'],
  stores: [
    {
      path: 'bundles.db',
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
  ],
  // The ids of new bundles come from the clock or from chance, so none repeats.
  restore: ({ names }) =>
    names.includes('bundles.db')
      ? ['Bundles that were received after the backup may be delivered once more.']
      : [],
  isConfigured: (host) => isOn(host.settings),
  attach: (_host, slot) => ({
    network: {
      get bundles() {
        return slot.running
      },
    },
  }),
  open: async (host) => {
    const { openAgentBundles } = await import('./agent-bundles.ts')
    // An `end` opens the feature even if it is off, and must not start contacts then.
    const dtn = {
      ...host.settings.dtn,
      ...(!isOn(host.settings) && { listen: [], neighbours: [] }),
    }
    return await openAgentBundles({ ...host, settings: { ...host.settings, dtn } })
  },
  control: async () => (await import('./control.ts')).bundleControl,
  commandGroups: { bundle: 'Delay-tolerant networking, also over Bluetooth' },
  commands: {
    'bundle send': async () => (await import('./commands/send.ts')).bundleSend,
    'bundle list': async () => (await import('./commands/list.ts')).bundleList,
    'bundle show': async () => (await import('./commands/show.ts')).bundleShow,
    'bundle receive': async () => (await import('./commands/receive.ts')).bundleReceive,
    'bundle radio': async () => (await import('./commands/radio.ts')).bundleRadio,
  },
}

function isOn({ dtn, bitchat }: BundleSettings): boolean {
  return dtn.isOn || bitchat.radios.length > 0
}
