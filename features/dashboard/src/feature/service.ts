// Mounts the page on the HTTP server that a running agent has for its assistants. The routes are loaded when
// that server starts.

import type { AgentAssistants } from '@myelin/assistants/feature'
import type { LocalService } from '@myelin/assistants/http'
import { assert } from '@myelin/base'
import type { DashboardSection, FeatureHost, Supplied, ViewRequest } from '@myelin/feature'
import type { AgentConsole } from '../agent-console.ts'
import type { PageRoutes } from '../page-routes.ts'
import type { AuditedAction, LongWork, MeshPicture } from '../page-state.ts'

/** Each agent in the answers has a name that no other agent in them has. */
export interface DashboardDaemon {
  openConsole(): Promise<AgentConsole>
  /** Asks the other members of the mesh. */
  topology(): Promise<MeshPicture>
  /** The tables of the agent's features. */
  sections(): Promise<readonly DashboardSection[]>
  supplied(): Promise<readonly Supplied[]>
  names(): ViewRequest['nameOf']
  /** Collects what agents tell of their long work, from this call on. */
  watchWork(): { list(): readonly LongWork[] } & Disposable
}

export interface DashboardCore {
  readonly audit:
    | {
        record(record: {
          readonly kind: 'DASHBOARD'
          readonly fields: AuditedAction & { readonly timestamp: string }
        }): Promise<void>
      }
    | undefined
}

export interface DashboardService extends AsyncDisposable {
  /** Starts the server if necessary, and returns a link that opens the dashboard once. */
  link(): Promise<string>
}

interface Assistants {
  readonly service: LocalService | undefined
  readonly running: AgentAssistants | undefined
  open(): Promise<AgentAssistants>
}

export async function serveDashboard(
  host: FeatureHost<object, DashboardCore>,
  daemon: DashboardDaemon,
  assistants: Assistants,
): Promise<DashboardService> {
  const { service: server } = assistants
  assert(server !== undefined, 'a feature is served after those that it needs')
  let page: PageRoutes
  await server.mount(async () => {
    page = await openPage(host, daemon, assistants)
    return page
  })
  return {
    link: async () => (await server.url()) + page.invite(),
    // The server closes the routes that it has opened.
    [Symbol.asyncDispose]: async () => {},
  }
}

async function openPage(
  { clock, random, logger, metrics, core }: FeatureHost<object, DashboardCore>,
  daemon: DashboardDaemon,
  assistants: Assistants,
): Promise<PageRoutes> {
  const { pageRoutes } = await import('../page-routes.ts')
  const console = await daemon.openConsole()
  const opened = new DisposableStack()
  const work = opened.use(daemon.watchWork())
  const sources = {
    human: async () => await (await assistants.open()).human(),
    hasAssistants: () => assistants.running !== undefined,
    console,
    mesh: () => daemon.topology(),
    metrics: () => metrics.families(),
    sections: () => daemon.sections(),
    supplied: () => daemon.supplied(),
    names: () => daemon.names(),
    work: () => work.list(),
    audit: async (action: AuditedAction) => {
      const fields = { ...action, timestamp: new Date(clock.wallMs()).toISOString() }
      await core.audit?.record({ kind: 'DASHBOARD', fields })
    },
  }
  const page = opened.use(pageRoutes({ sources, clock, random, logger }))
  return { ...page, [Symbol.dispose]: () => opened.dispose() }
}
