// Decides which agent a name stands for (docs/reference/networks.md#names).
//
// A name that the operator gave stands for its key alone. Any other is a claim. Of several claimants,
// the one that has held the name here keeps it until it is removed. Only within the own mesh does a name
// pass on when its holder is known to be gone, and only to an agent that is trusted as far.

import { RecentMap } from '@myelin/base'
import { type Fabric, FabricError } from '@myelin/fabric'
import type { RunningMesh } from '@myelin/feature'
import { type AgentId, agentNameText, type TrustEntry, type TrustStore } from '@myelin/identity'
import { earlierHoldersMax, lookupValidMs, rememberedNamesMax } from './limits.ts'

export interface NameClaimParts {
  readonly agent: { readonly fabric: Fabric; readonly runningMesh: RunningMesh | undefined }
  readonly trust: TrustStore
  /** False if no handshake with the agent can succeed. */
  mayBeTrusted(agent: AgentId): boolean
  /** Whether the agent is known not to be of this agent's mesh, so it may belong to another person. */
  isOutsider(agent: AgentId): boolean
  /** Whether the agent was removed, or its certificate revoked. */
  isRemoved(agent: AgentId): boolean
  /** Whether a call to the agent has just found nobody. */
  isUnreachable(agent: AgentId): boolean
}

interface Holder {
  agent: AgentId
  /** Its trust when it was last called, which counts also after that has ended. */
  entry: TrustEntry | undefined
  /** Whether it was one when it was last called. */
  isOutsider: boolean
  /** Those that held the name before. One may only have seemed to be gone. */
  earlier: readonly AgentId[]
}

export class NameClaims {
  readonly #parts: NameClaimParts
  readonly #holders = new RecentMap<string, Holder>(rememberedNamesMax)

  constructor(parts: NameClaimParts) {
    this.#parts = parts
  }

  /** Undefined if no agent has the name. Throws `FABRIC_PEER_UNKNOWN` if several have. */
  resolve(name: string): AgentId | undefined {
    const candidates = this.candidates(name)
    const [agent] = candidates
    if (agent !== undefined) this.#requireLookup(name)
    if (candidates.length > 1) {
      const hint = `give an agent id, or choose one with the option trust: [{ agent: ID, name: '${name}' }]`
      const message = `"${name}": several peers have this name (${candidates.join(', ')}); ${hint}`
      throw new FabricError('FABRIC_PEER_UNKNOWN', message, { kind: 'usage' })
    }
    if (agent !== undefined && this.#given(name).length === 0) this.#hold(name, agent)
    return agent
  }

  /** With a bounded view: whether the members that claim the name have to be looked up again. */
  isLookupDue(name: string, validMs: number): boolean {
    const names = this.#parts.agent.runningMesh?.bounded?.names
    if (names === undefined || name === '') return false
    const { agent: holder } = this.#holders.peek(agentNameText(name)) ?? {}
    if (holder !== undefined && this.#isConnectedAs(holder, name)) return false
    const isOpen = holder === undefined && !names.isAnswered(name)
    return (isOpen || names.ageMs(name) > validMs) && this.#given(name).length === 0
  }

  /** The agents that the name may stand for, by what is known at present. */
  candidates(name: string): AgentId[] {
    const given = this.#given(name)
    if (given.length > 0) return given
    const { trust, isOutsider, isRemoved, mayBeTrusted } = this.#parts
    const held = this.#holders.peek(agentNameText(name))
    const { agent: holder, entry, earlier = [] } = held ?? {}
    if (holder !== undefined && this.#isConnectedAs(holder, name))
      return [holder, ...earlier.filter((one) => this.#isConnectedAs(one, name))]
    const isReleased = (one: AgentId) =>
      isRemoved(one) || (held?.isOutsider === true && entry !== undefined && !trust.get(one))
    const keeper = holder === undefined || isReleased(holder) ? undefined : holder
    if (keeper !== undefined && held?.isOutsider) return [keeper]
    const all = this.claimants(name)
    const trusted = all.filter(
      (one) => mayBeTrusted(one) && (one === holder ? one === keeper : !isRemoved(one)),
    )
    if (trusted.length === 0) return all
    const living = trusted.filter((one) => !this.#isGone(one))
    const left = living.length > 0 ? living : trusted
    if (holder !== undefined && left.includes(holder)) return [holder]
    const before = [...trusted.map((one) => trust.get(one)), ...(entry ? [entry] : [])]
    const rivals = new Set([...trusted, ...(keeper ? [keeper] : [])])
    const mayFollow = (next: AgentId) =>
      (rivals.size === 1 || !rivals.values().some(isOutsider)) &&
      before.every((one) => isTrustedAs(trust.get(next), one))
    if (left.length > 1 || left.every(mayFollow)) return left
    return [...new Set([...trusted, ...(holder ? [holder] : [])])]
  }

  /** Every agent that has called itself so, living or not, unless the name was given. */
  claimants(name: string): AgentId[] {
    const given = this.#given(name)
    if (given.length > 0) return given
    const { agent, trust } = this.#parts
    const { fabric, runningMesh: mesh } = agent
    const isIt = matcher(name)
    const members = (mesh?.members() ?? []).filter(({ state }) => !hasEnded(state))
    const found = mesh?.bounded?.names.claimants(name) ?? []
    const named = [...trust.named(name), ...[...members, ...found].filter((one) => isIt(one.name))]
    const connected = [...fabric.sessionsByPeer().keys()].filter((id) =>
      this.#isConnectedAs(id, name),
    )
    return [
      ...new Set([...fabric.targets.named(isIt), ...named.map((one) => one.agent), ...connected]),
    ]
  }

  /** A claimant that happens to be known must not get a name that an unknown member claims too. */
  #requireLookup(name: string): void {
    const names = this.#parts.agent.runningMesh?.bounded?.names
    if (names === undefined || this.#given(name).length > 0) return
    if (this.#holders.peek(agentNameText(name)) !== undefined && !names.isCrowded(name)) return
    const isOpen = this.isLookupDue(name, 2 * lookupValidMs)
    if (isOpen) void names.lookUp(name)
    else if (!names.isCrowded(name)) return
    const problem = isOpen
      ? 'it is not known yet which members have this name; try again'
      : 'many members have this name; give an agent id'
    throw new FabricError('FABRIC_PEER_UNKNOWN', `"${name}": ${problem}`, { kind: 'usage' })
  }

  /** An agent that joined with a token has brought its own name. */
  #given(name: string): AgentId[] {
    const entries = this.#parts.trust.named(name)
    return entries.filter((one) => one.source !== 'token').map((one) => one.agent)
  }

  /** A dark domain is called by its address. It must not take the place of a peer by its name. */
  #isConnectedAs(id: AgentId, name: string): boolean {
    const { fabric } = this.#parts.agent
    const isIt = matcher(name)
    return (
      fabric.sessionsWith(id).some(({ peer }) => isIt(peer.name)) &&
      fabric.hiding.routeTo(id) !== 'dark'
    )
  }

  #isGone(id: AgentId): boolean {
    const { fabric, runningMesh: mesh } = this.#parts.agent
    if (fabric.isConnected(id)) return false
    const hasLeft = mesh?.members().some(({ agent, state }) => agent === id && hasEnded(state))
    return hasLeft === true || this.#parts.isUnreachable(id)
  }

  #hold(name: string, agent: AgentId): void {
    const entry = this.#parts.trust.get(agent)
    const isOutsider = this.#parts.isOutsider(agent)
    const first = () => ({ agent, entry, isOutsider, earlier: [] })
    const holder = this.#holders.take(agentNameText(name), first)
    if (holder.agent !== agent)
      holder.earlier = [...holder.earlier.filter((one) => one !== agent), holder.agent].slice(
        -earlierHoldersMax,
      )
    holder.agent = agent
    holder.isOutsider = isOutsider
    holder.entry = entry ?? holder.entry
  }
}

/** A guest must not get what was meant for a member that is restarting. */
function isTrustedAs(next: TrustEntry | undefined, earlier: TrustEntry | undefined): boolean {
  if (next?.source === 'token' && earlier?.source !== 'token') return false
  const roles = next?.roles ?? []
  return roles.includes('member') || (earlier?.roles ?? []).every((role) => roles.includes(role))
}

/** Names that look the same count as the same, however their letters are encoded. */
function matcher(name: string): (other: string | undefined) => boolean {
  const wanted = agentNameText(name)
  return (other) => other !== undefined && other !== '' && agentNameText(other) === wanted
}

function hasEnded(state: string): boolean {
  return state === 'failed' || state === 'left'
}
