// The forwarders that commands run in this process, by the id of their agent. Its health report reads them.

import type { HealthLine } from '@myelin/feature'

export const runningForwarders = new Map<string, { health(): HealthLine }>()
