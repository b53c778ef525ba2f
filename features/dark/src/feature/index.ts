// Dark domains as a feature of an agent.

import {
  type Attachment,
  type Feature,
  type GenericNetwork,
  isolationFileName,
} from '@myelin/feature'
import { onionRoutes } from '@myelin/onion/feature'
import type { AgentDark, DarkCore } from './agent-dark.ts'
import type { CarryingDaemon, DarkDaemons } from './dark-daemons.ts'
import type { DarkDomains } from './dark-domains.ts'
import type { DarkNetwork as Calling } from './dark-network.ts'
import type { DarkMethods } from './protocol.ts'
import { calledNamesPath, domainsFolder } from './store-names.ts'

export interface DarkNetwork<Member, Settings> {
  /** Dark domains: agents that are reached by name, without anyone knowing where they are (docs/guides/hiding/onion-services.md). */
  readonly dark: DarkDomains<Member, Settings>
}

/** The agent of a domain has the type of the agent that carries it. */
interface NetworkOfAgent extends GenericNetwork {
  readonly network: DarkNetwork<this['agent'], this['settings']>
}

interface Shape {
  readonly attached: Attachment & { readonly network: { readonly dark: AgentDark } }
  readonly generic: NetworkOfAgent
  readonly core: DarkCore
  readonly methods: DarkMethods
  readonly daemon: CarryingDaemon
  readonly service: DarkDaemons
}

export const darkDomains: Feature<{ readonly calling: Calling }, Record<never, never>, Shape> = {
  name: 'dark',
  needs: [onionRoutes],
  stores: [
    {
      path: domainsFolder,
      holdsHomes: true,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
    // Without the names, mail that still waits could take another path.
    {
      path: calledNamesPath,
      opensFeature: false,
      outlivesEnd: true,
      writers: 'several',
      save: 'copy',
      restore: 'goes on',
    },
  ],
  restore: async (restoring) =>
    restoring.names.includes(isolationFileName)
      ? await (await import('./restore.ts')).restoreDomain(restoring)
      : [],
  attach: async (host, slot) => (await import('./attach.ts')).attachDark(host, slot),
  open: async (host, { network }) => await (await import('./open.ts')).openDark(host, network.dark),
  serve: async ({ host: { logger, core }, slot, daemon }) => {
    const { DarkDaemons } = await import('./dark-daemons.ts')
    return new DarkDaemons({ dark: slot.attached.network.dark, daemon, core, logger })
  },
  control: async () => (await import('./control.ts')).darkControl,
  commandGroups: { dark: 'Onion services (dark domains), whose location stays hidden' },
  commands: {
    'dark create': async () => (await import('./commands/create.ts')).darkCreate,
    'dark list': async () => (await import('./commands/list.ts')).darkList,
    'dark resolve': async () => (await import('./commands/resolve.ts')).darkResolve,
    'dark invite': async () => (await import('./commands/callers.ts')).darkInvite,
    'dark revoke': async () => (await import('./commands/callers.ts')).darkRevoke,
    'dark confirm': async () => (await import('./commands/callers.ts')).darkConfirm,
    'dark remove': async () => (await import('./commands/remove.ts')).darkRemove,
  },
}
