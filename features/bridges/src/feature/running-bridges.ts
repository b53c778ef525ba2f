// The bridges that commands run in this process, by the id of their agent. Its health report reads them.

import type { HealthLine } from '@myelin/feature'

export const runningBridges = new Map<string, { health(): readonly HealthLine[] }>()
