// What the owner is told about a stored share.

import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { StoredEvent } from './stored-run.ts'

export interface StoredShare {
  /** `KIND/NAME`, or `forward/PORT`. */
  readonly share: string
  /** `stopped` in an agent that does not run as a daemon, and `waiting` while it cannot start. A stage is `starting` while it loads its layers. */
  readonly state: 'running' | 'starting' | 'paused' | 'stopped' | 'waiting' | 'damaged'
  readonly problem?: string | undefined
  readonly target?: string
  /** Those who may use a share, or the owner to whom a forward leads. */
  readonly peers: readonly { readonly agent: AgentId; readonly name: string }[]
  readonly roles: readonly string[]
  readonly description?: string | undefined
  readonly connectionsMax?: number | undefined
  readonly events: readonly StoredEvent[]
}

export function troublesOf({ share, state, problem }: StoredShare): HealthLine[] {
  const check = 'stored'
  if (state === 'running' || state === 'paused') return []
  if (state === 'starting') {
    const says = `the stored share ${share} is loading its layers`
    return [{ check, state: 'warning', says, mend: `wait, or run: myelin share show ${share}` }]
  }
  const why = problem ?? 'stored shares run only in an agent that a command has started'
  const says = `the stored share ${share} does not run: ${why}`
  const mend = state === 'stopped' ? 'myelin up' : `myelin share show ${share}`
  return [{ check, state: state === 'stopped' ? 'warning' : 'fault', says, mend }]
}
