// The dashboard as a feature of an agent. It has no state, and runs only in a daemon.

import { assistants } from '@myelin/assistants/feature'
import type { Feature } from '@myelin/feature'
import type { DashboardHost } from './commands/find-agent.ts'
import type { DashboardMethods } from './control.ts'
import type { DashboardCore, DashboardDaemon, DashboardService } from './service.ts'

interface Shape {
  readonly methods: DashboardMethods
  readonly commandHost: DashboardHost
  readonly core: DashboardCore
  readonly daemon: DashboardDaemon
  readonly service: DashboardService
}

export const dashboard: Feature<object, Record<never, never>, Shape> = {
  name: 'dashboard',
  needs: [assistants],
  serve: async ({ host, daemon }) =>
    (await import('./service.ts')).serveDashboard(host, daemon, host.use(assistants)),
  control: async () => (await import('./control.ts')).dashboardControl,
  commands: { dashboard: async () => (await import('./commands/dashboard.ts')).dashboard },
}
