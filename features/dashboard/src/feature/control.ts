// The control method of the dashboard.

import { type FeatureControl, parameterFault } from '@myelin/feature'
import type { DashboardService } from './service.ts'

export interface DashboardMethods {
  /** Starts the server if necessary. The link works once. */
  dashboard: { params: Record<never, never>; result: { readonly url: string } }
}

interface Call {
  readonly service: DashboardService | undefined
}

export const dashboardControl: FeatureControl<DashboardMethods, Call> = {
  schemas: { dashboard: {} },
  calls: {
    dashboard: async (_params, { service }) => {
      if (service !== undefined) return { url: await service.link() }
      throw parameterFault('this agent is not running as a service; start it with: myelin up')
    },
  },
}
