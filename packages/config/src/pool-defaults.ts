// Most sessions of a bounded view serve one lookup, so they end sooner than others.

import type { CoreConfiguration } from './core-settings.ts'
import { explicitValue } from './defaults.ts'

export function poolOfView({ mesh, pool }: CoreConfiguration): Partial<CoreConfiguration['pool']> {
  if (!mesh.isOn || mesh.view !== 'bounded') return {}
  return {
    idleMs: explicitValue(pool, 'idleMs') ?? 30_000,
    sessionsMin: explicitValue(pool, 'sessionsMin') ?? 0,
  }
}
