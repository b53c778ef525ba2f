// Which mail goes through mixes without naming that path. The setting `mix.mode` follows Betanet 1.1 §7.

import { type AgentId, isOnlyRelay, type TrustStore } from '@myelin/identity'
import { offerBy, type RelayHost } from '@myelin/onion/routes'

export interface MailChoice {
  readonly agent: RelayHost
  readonly mode: 'performance' | 'balanced' | 'strict'
  readonly trust: Pick<TrustStore, 'get'>
}

export function takesMixes({ agent, mode, trust }: MailChoice, to: AgentId): boolean {
  // A bounded view has no mixes, and no setting gives it any. Members of 0.3 ask only in their offers.
  const isAsked =
    agent.mesh?.isBounded !== true &&
    (agent.fabric.hiding.wantsMixes(to) || offerBy(agent, to)?.isStrict === true)
  if (mode === 'strict' || isAsked) return true
  if (mode === 'performance') return false
  const entry = trust.get(to)
  return (
    entry === undefined ||
    isOnlyRelay(entry) ||
    entry.source === 'mesh' ||
    entry.introducedBy !== undefined
  )
}
