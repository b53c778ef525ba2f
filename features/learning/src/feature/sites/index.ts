// Standing sites as a feature of an agent: of the site itself, and of the coordinator that it has joined.

import type { Feature } from '@myelin/feature'
import type { SitesCore } from './host.ts'
import type { SiteMethods } from './methods.ts'
import { runStore, siteStore, siteType } from './names.ts'
import type { OpenSites } from './open-sites.ts'

interface Shape {
  readonly core: SitesCore
  readonly methods: SiteMethods
  readonly daemon: { readonly started: Promise<void> }
  readonly service: AsyncDisposable
}

const programs = () => import('./commands/programs.ts')
const membership = () => import('./commands/membership.ts')

export const sites: Feature<OpenSites, Record<never, never>, Shape> = {
  name: 'sites',
  partKind: 'site',
  messageTypes: [siteType],
  stores: [
    { path: siteStore, writers: 'several', save: 'copy', restore: 'goes on' },
    {
      path: runStore,
      opensFeature: false,
      writers: 'several',
      save: 'never',
      restore: 'starts anew',
    },
  ],
  restore: async (restoring) =>
    restoring.names.some((name) => name.startsWith(`${siteStore}/`))
      ? await (await import('./restored-site.ts')).restoreSite(restoring)
      : [],
  open: async (host) => (await import('./open-sites.ts')).openSites(host),
  serve: async ({ slot, daemon }) => {
    let isServing = true
    // The health report has what fails.
    const starting = daemon.started.then(() => slot.openIfUsed())
    starting.then((open) => (isServing ? open?.site.start() : undefined)).catch(() => {})
    return {
      [Symbol.asyncDispose]: async () => {
        isServing = false
        await slot.running?.close()
      },
    }
  },
  control: async () => (await import('./control.ts')).siteControl,
  dashboardView: {
    title: 'Site',
    open: async ({ site }) => (await import('./site-view.ts')).siteView(site),
  },
  commandGroups: { site: 'Take part in federated learning as a standing site' },
  commands: {
    'site join': async () => (await membership()).siteJoin,
    'site status': async () => (await membership()).siteStatus,
    'site change': async () => (await membership()).siteChange,
    'site leave': async () => (await membership()).siteLeave,
    'site programs': async () => (await programs()).sitePrograms,
    'site show': async () => (await programs()).siteShow,
    'site allow': async () => (await programs()).siteAllow,
    'site approve': async () => (await programs()).siteApprove,
    'site reject': async () => (await programs()).siteReject,
    'site remove': async () => (await programs()).siteRemove,
  },
}
