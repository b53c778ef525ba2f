// A2A as a feature. Its server runs beside the agent and its forwarder is an agent of its own, so the agent only looks after its files.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Feature } from '@myelin/feature'
import type { A2aHost } from './a2a-command.ts'

export const a2a: Feature<object, Record<never, never>, { readonly commandHost: A2aHost }> = {
  name: 'a2a',
  stores: [
    {
      path: 'a2a.sqlite',
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
    {
      path: 'a2a-card-key.pem',
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
    {
      path: 'a2a-tokens.json',
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'starts anew',
    },
  ],
  restore: async (restoring) => (await import('./a2a-stores.ts')).restoreA2a(restoring),
  attach: ({ home: { path }, fabric }) => ({
    health: async () => {
      const forwarder = (await import('./running-forwarders.ts')).runningForwarders.get(fabric.id)
      const lines = forwarder === undefined ? [] : [forwarder.health()]
      return path !== undefined && a2a.stores?.some((store) => existsSync(join(path, store.path)))
        ? [...lines, ...(await import('./a2a-health.ts')).a2aHealth(path)]
        : lines
    },
  }),
  open: async ({ home }) => (await import('./a2a-stores.ts')).a2aDuties(home.path),
  commandGroups: { a2a: 'The Agent2Agent protocol (A2A)' },
  commands: {
    'a2a serve': async () => (await import('./commands/serve.ts')).a2aServe,
    'a2a token': async () => (await import('./commands/token.ts')).a2aToken,
    'a2a clean': async () => (await import('./commands/clean.ts')).a2aClean,
    'a2a forward': async () => (await import('./commands/forward.ts')).a2aForward,
  },
}
