// The control method of the dashboard.

import { notRunningFault } from '@myelin/feature'
import {
  controlOf,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
} from '@myelin/feature/methods'
import type { DashboardService } from './service.ts'

interface Call {
  readonly service: DashboardService | undefined
}

export const dashboardMethods = {
  dashboard: {
    describes:
      'Starts the server of the dashboard if necessary, and returns a link that works once.',
    params: {},
    result: objectOf<{ readonly url: string }>(),
  },
} as const satisfies MethodDeclarations

export type DashboardMethods = MethodsOf<typeof dashboardMethods>

export const dashboardControl = controlOf<typeof dashboardMethods, Call>(dashboardMethods, {
  dashboard: async (_params, { service }) => {
    if (service !== undefined) return { url: await service.link() }
    throw notRunningFault()
  },
})
