// Shares as a feature of an agent. Each lasts as long as the command that has made it.

import type { Feature } from '@myelin/feature'
import { jobs } from '@myelin/jobs/feature'
import { streamType } from '../names.ts'
import type { Shares } from './agent-shares.ts'
import type { SharesCommandHost } from './commands/agent-calls.ts'
import type { ShareMethods } from './control.ts'
import { type SharesCore, settings } from './host.ts'

interface Shape {
  readonly core: SharesCore
  readonly methods: ShareMethods
  readonly commandHost: SharesCommandHost
}

export const shares: Feature<Shares, typeof settings, Shape> = {
  name: 'shares',
  needs: [jobs],
  settings,
  reservedTypes: [streamType],
  attach: ({ fabric }, slot) => {
    const handling = fabric.handleStream(streamType, async (stream, from) =>
      (await slot.open()).accept(stream, from),
    )
    return { releaseType: () => handling[Symbol.dispose]() }
  },
  open: async (host) =>
    new (await import('./agent-shares.ts')).Shares(host, () => {
      const { workers, own } = host.use(jobs).running ?? {}
      return [...(workers?.all ?? []), ...(own?.keeper?.queues() ?? [])]
    }),
  control: async () => (await import('./control.ts')).shareControl,
  commandGroups: {
    port: 'Forward a TCP port from one machine to another',
    file: 'Send files and folders, with a checksum and resumption',
  },
  commands: {
    'mcp share': async () => (await import('./commands/mcp-share.ts')).mcpShare,
    'mcp use': async () => (await import('./commands/mcp-use.ts')).mcpUse,
    'port share': async () => (await import('./commands/port.ts')).portShare,
    'port use': async () => (await import('./commands/port.ts')).portUse,
    'file receive': async () => (await import('./commands/file.ts')).fileReceive,
    'file send': async () => (await import('./commands/file-send.ts')).fileSend,
    offers: async () => (await import('./commands/offers.ts')).offers,
  },
}
