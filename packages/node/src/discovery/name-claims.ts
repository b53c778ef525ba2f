// Decides which agent a name stands for (docs/concepts/connections.md#names).
//
// A name that the operator gave stands for its key alone. Any other is a claim. Of several claimants,
// the one that has held the name here keeps it until it is known to be gone, and only an agent that is
// trusted as far can follow it.

import { RecentMap } from '@myelin/base'
import { type Fabric, FabricError } from '@myelin/fabric'
import { type AgentId, agentNameText, type TrustStore } from '@myelin/identity'
import { isDarkPeer } from '@myelin/transport/hidden-address'
import type { AgentMesh } from '../mesh/agent-mesh.ts'
import { rememberedNamesMax } from './limits.ts'

export interface NameClaimParts {
  readonly agent: { readonly fabric: Fabric; readonly mesh: AgentMesh | undefined }
  readonly trust: TrustStore
  /** False if no handshake with the agent can succeed. */
  mayBeTrusted(agent: AgentId): boolean
  /** Whether a call to the agent has just found nobody. */
  isUnreachable(agent: AgentId): boolean
}

export class NameClaims {
  readonly #parts: NameClaimParts
  readonly #holders = new RecentMap<string, { agent: AgentId }>(rememberedNamesMax)

  constructor(parts: NameClaimParts) {
    this.#parts = parts
  }

  /** Undefined if no agent has the name. Throws `FABRIC_PEER_UNKNOWN` if several have. */
  resolve(name: string): AgentId | undefined {
    const candidates = this.candidates(name)
    const [agent] = candidates
    if (candidates.length > 1) {
      const mend = `give an agent id, or choose one with: myelin trust add AGENT --name ${name}`
      const message = `"${name}": several peers have this name (${candidates.join(', ')}); ${mend}`
      throw new FabricError('FABRIC_PEER_UNKNOWN', message, { kind: 'usage' })
    }
    if (agent !== undefined && this.#given(name).length === 0)
      this.#holders.take(agentNameText(name), () => ({ agent })).agent = agent
    return agent
  }

  /** The agents that the name may stand for, by what is known at present. */
  candidates(name: string): AgentId[] {
    const given = this.#given(name)
    if (given.length > 0) return given
    const holder = this.#holders.peek(agentNameText(name))?.agent
    if (holder !== undefined && this.#isConnectedAs(holder, name)) return [holder]
    const all = this.claimants(name)
    const trusted = all.filter((one) => this.#parts.mayBeTrusted(one))
    if (trusted.length === 0) return all
    const living = trusted.filter((one) => !this.#isGone(one))
    const left = living.length > 0 ? living : trusted
    if (holder !== undefined && left.includes(holder)) return [holder]
    const mayFollow = (next: AgentId) => trusted.every((one) => this.#isTrustedAs(next, one))
    return left.length > 1 || left.every(mayFollow) ? left : trusted
  }

  /** Every agent that has called itself so, living or not, unless the name was given. */
  claimants(name: string): AgentId[] {
    const given = this.#given(name)
    if (given.length > 0) return given
    const { agent, trust } = this.#parts
    const { fabric, mesh } = agent
    const isIt = matcher(name)
    const members = (mesh?.members() ?? []).filter(({ state }) => !hasEnded(state))
    const named = [...trust.list(), ...members].filter((one) => isIt(one.name))
    const connected = [...fabric.sessions().keys()].filter((id) => this.#isConnectedAs(id, name))
    return [
      ...new Set([...fabric.targets.named(isIt), ...named.map((one) => one.agent), ...connected]),
    ]
  }

  /** An agent that joined with a token has brought its own name. */
  #given(name: string): AgentId[] {
    const isIt = matcher(name)
    const entries = this.#parts.trust.list()
    return entries.filter((one) => one.source !== 'token' && isIt(one.name)).map((one) => one.agent)
  }

  /** A dark domain is called by its address. It must not take the place of a peer by its name. */
  #isConnectedAs(id: AgentId, name: string): boolean {
    const { fabric } = this.#parts.agent
    const isIt = matcher(name)
    return fabric.sessionsWith(id).some(({ peer }) => isIt(peer.name)) && !isDarkPeer(fabric, id)
  }

  #isGone(id: AgentId): boolean {
    const { fabric, mesh } = this.#parts.agent
    if (fabric.isConnected(id)) return false
    const hasLeft = mesh?.members().some(({ agent, state }) => agent === id && hasEnded(state))
    return hasLeft === true || this.#parts.isUnreachable(id)
  }

  /** A guest must not get what was meant for a member that is restarting. */
  #isTrustedAs(next: AgentId, earlier: AgentId): boolean {
    const [now, before] = [this.#parts.trust.get(next), this.#parts.trust.get(earlier)]
    if (now?.source === 'token' && before?.source !== 'token') return false
    const roles = now?.roles ?? []
    return roles.includes('member') || (before?.roles ?? []).every((role) => roles.includes(role))
  }
}

/** Names that look the same count as the same, however their letters are encoded. */
function matcher(name: string): (other: string | undefined) => boolean {
  const wanted = agentNameText(name)
  return (other) => other !== undefined && other !== '' && agentNameText(other) === wanted
}

function hasEnded(state: string): boolean {
  return state === 'failed' || state === 'left'
}
