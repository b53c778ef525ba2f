// HTTPS camouflage (HTX) as a feature of an agent.

import { type Feature, forwardTo } from '@myelin/feature'
import type { StreamTransport } from '@myelin/transport'
import type { HtxCore, OpenHtx } from './agent-htx.ts'
import type { AgentHtx } from './htx-keys.ts'
import {
  certificateFile,
  keysFile,
  recordType,
  restoredFile,
  scheduleFile,
  secretFile,
} from './names.ts'
import type { HtxMethods } from './protocol.ts'
import { htxSettings } from './settings.ts'

export type { HtxKey } from './htx-keys.ts'

export interface HtxNetwork {
  /** The ticket keys of an agent behind a web site (docs/guides/hiding/https-camouflage.md). */
  readonly htx: AgentHtx
}

interface Shape {
  readonly attached: {
    readonly network: HtxNetwork
    readonly transports: readonly StreamTransport[]
  }
  readonly methods: HtxMethods
  readonly core: HtxCore
}

interface Tried {
  protocol(): Promise<typeof import('../index.ts')>
}

export const htx: Feature<OpenHtx, { readonly htx: typeof htxSettings }, Shape> & Tried = {
  name: 'htx',
  settings: { htx: htxSettings },
  messageTypes: [recordType],
  stores: [secretFile, keysFile, certificateFile, scheduleFile, restoredFile].map((path) => ({
    path,
    writers: 'own lock',
    save: 'copy',
    restore: 'goes on',
  })),
  restore: async (restoring) =>
    restoring.names.includes(secretFile)
      ? await (await import('./duties.ts')).restoreKeys(restoring)
      : [],
  // These two can be wrong in ways that only opening shows.
  isConfigured: ({ settings }) =>
    settings.htx.templateFile !== undefined || settings.htx.acme !== undefined,
  attach: async (_host, slot) => ({
    network: { htx: forwardTo(slot, ['keys', 'issue', 'rotate', 'revoke', 'confirm']) },
    transports: [await frontOf(async () => await (await slot.open()).transport())],
  }),
  open: async (host) => await (await import('./agent-htx.ts')).openHtx(host),
  control: async () => (await import('./control.ts')).htxControl,
  protocol: () => import('../index.ts'),
  commands: {
    'htx ticket': async () => (await import('./commands/ticket.ts')).htxTicket,
    fingerprint: async () => (await import('./commands/fingerprint.ts')).fingerprint,
  },
}

async function frontOf(load: () => Promise<StreamTransport>): Promise<StreamTransport> {
  // Every run of the command loads this declaration, and only agents need the parser of addresses.
  const { parseSiteAddress } = await import('@myelin/transport/site-address')
  return {
    kind: 'stream',
    name: 'htx',
    handles: (address) => parseSiteAddress(address) !== undefined,
    dial: async (address, options) => await (await load()).dial(address, options),
    listen: async (address, onStream) => await (await load()).listen(address, onStream),
  }
}
