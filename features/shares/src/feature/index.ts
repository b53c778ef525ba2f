// Shares as a feature of an agent. Each lasts as long as the command that has made it, unless it is stored.

import { withDeadline } from '@myelin/base'
import type { Feature } from '@myelin/feature'
import { jobs } from '@myelin/jobs/feature'
import { storedStartMs } from '../limits.ts'
import { chatFiles, storeName, streamType } from '../names.ts'
import type { SharesCommandHost } from './commands/agent-calls.ts'
import type { ShareMethods } from './control.ts'
import { type SharesCore, settings } from './host.ts'
import type { OpenShares } from './open-shares.ts'

export type { Usage } from '../stage/token-usage.ts'
export type { ChatModel } from './agent-stages.ts'

interface Shape {
  readonly core: SharesCore
  readonly methods: ShareMethods
  readonly commandHost: SharesCommandHost
  readonly service: AsyncDisposable
}

export const shares: Feature<OpenShares, typeof settings, Shape> = {
  name: 'shares',
  needs: [jobs],
  settings,
  reservedTypes: [streamType],
  stores: [
    { path: storeName, writers: 'several', save: 'copy', restore: 'goes on' },
    { path: chatFiles.usage, writers: 'several', save: 'copy', restore: 'goes on' },
    // A key may have been revoked after the backup.
    ...[chatFiles.keys, chatFiles.ownerKey].map(
      (path) =>
        ({
          path,
          opensFeature: false,
          writers: 'several',
          save: 'never',
          restore: 'starts anew',
        }) as const,
    ),
  ],
  restore: async (restoring) => [
    ...(restoring.names.some((name) => name.startsWith(`${storeName}/`))
      ? await (await import('./stored/restored-shares.ts')).pauseRestored(restoring)
      : []),
    ...(restoring.names.includes(chatFiles.usage)
      ? ['A backup has no keys of the chat API; give out new ones with "myelin stage key USER".']
      : []),
  ],
  attach: ({ fabric }, slot) => {
    fabric.handleStream(streamType, async (stream, from) =>
      (await slot.open()).shares.accept(stream, from),
    )
    return {}
  },
  open: async (host) =>
    (await import('./open-shares.ts')).openShares(host, () => {
      const { workers, own } = host.use(jobs).running ?? {}
      return [...(workers?.all ?? []), ...(own?.keeper?.queues() ?? [])]
    }),
  serve: async ({ host: { clock }, slot }) => {
    const starting = slot.openIfUsed().then((open) => open?.stored.start())
    // The health report has what fails, and the agent starts without it.
    const limit = { clock, timeoutMs: storedStartMs, what: 'the stored shares' }
    await withDeadline(starting, limit).catch(() => {})
    return new AsyncDisposableStack()
  },
  control: async () => (await import('./control.ts')).shareControl,
  dashboardView: {
    title: 'Shares',
    open: async (open, host) => (await import('./view/shares-view.ts')).sharesView(open, host),
  },
  commandGroups: {
    share: 'Manage the shares and forwards that start with the agent',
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
    'stage serve': async () => (await import('./commands/stage-serve.ts')).stageServe,
    'stage chat': async () => (await import('./commands/stage-serve.ts')).stageChat,
    'stage key': async () => (await import('./commands/stage-users.ts')).stageKey,
    'stage usage': async () => (await import('./commands/stage-users.ts')).stageUsage,
    'share list': async () => (await import('./commands/stored.ts')).shareList,
    'share show': async () => (await import('./commands/stored.ts')).shareShow,
    'share change': async () => (await import('./commands/stored.ts')).shareChange,
    'share remove': async () => (await import('./commands/stored.ts')).shareRemove,
    offers: async () => (await import('./commands/offers.ts')).offers,
  },
}
