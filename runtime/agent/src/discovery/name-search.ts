// Lets a call by name wait until it is clear whom the name means: for discovery if no living agent has
// it yet, and for a probe, an attempt to connect, of each claimant that may have gone.

import { type Clock, MyelinError, RecentMap, sleep, withDeadline } from '@myelin/base'
import { type Fabric, FabricError } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import * as limits from './limits.ts'
import { type NameClaimParts, NameClaims } from './name-claims.ts'

type NameResolver = NonNullable<Fabric['targets']['names']>
export type NameWait = Parameters<NameResolver['isPending']>[1]

export interface NameSearchParts extends Omit<NameClaimParts, 'isUnreachable'> {
  readonly clock: Clock
  /** Whether agents can turn up that this one has not heard of. */
  isDiscovering(): boolean
}

interface BoundedNames {
  lookUp(name: string): Promise<void>
  isAnswered(name: string): boolean
}

interface Search {
  callers: number
  done?: Promise<void>
  /** With a bounded view: the first lookup of the name. */
  lookup?: Promise<void> | undefined
}

interface Probe {
  readonly endedMs: number
  /** Set if nobody was there. */
  readonly absence: MyelinError | undefined
}

/** After any other failure, such as a refusal or a handshake without answer, the agent may well live. */
const absences =
  /^(?:TRANSPORT_\w+|FABRIC_(?:UNREACHABLE|PEER_UNKNOWN)|SESSION_(?:WRONG_AGENT|LOST|CLOSED|GOING_AWAY|CERTIFICATE_REVOKED))$/

export class NameSearch implements NameResolver {
  readonly #parts: NameSearchParts
  readonly #claims: NameClaims
  readonly #searches = new Map<string, Search>()
  readonly #probing = new Set<AgentId>()
  readonly #probes = new RecentMap<AgentId, Probe>(limits.rememberedNamesMax)

  constructor(parts: NameSearchParts) {
    this.#parts = parts
    const isUnreachable = (id: AgentId) => this.#lastProbe(id)?.absence !== undefined
    this.#claims = new NameClaims({ ...parts, isUnreachable })
  }

  resolve(name: string): AgentId | undefined {
    return this.#claims.resolve(name)
  }

  candidates(name: string): AgentId[] {
    return this.#claims.candidates(name)
  }

  claimants(name: string): AgentId[] {
    return this.#claims.claimants(name)
  }

  isPending(name: string, wait: NameWait): boolean {
    // A call must not overtake those that wait.
    if (this.#searches.size > 0 && this.#searches.has(keyOf(name, wait))) return true
    if (this.#claims.isLookupDue(name, limits.lookupValidMs)) return true
    return this.#searches.size < limits.nameSearchesMax && this.#toProbe(name, wait) !== undefined
  }

  async whenResolved(name: string, wait: NameWait): Promise<number> {
    const { clock } = this.#parts
    const startMs = clock.monotonicMs()
    const { signal, timeoutMs = limits.nameWaitMs } = wait
    const key = keyOf(name, wait)
    const search = this.#searches.get(key) ?? { callers: 0 }
    this.#searches.set(key, search)
    search.callers += 1
    search.done ??= this.#search(name, wait, search)
    try {
      // On a slow link, joining and the lookup take longer than the default, and have limits of their own.
      if (wait.timeoutMs === undefined && search.lookup !== undefined)
        await withDeadline(search.lookup, { clock, signal, what: name })
      const limit = timeoutMs === Infinity ? {} : { timeoutMs }
      await withDeadline(search.done, { ...limit, clock, signal, what: name })
      return clock.monotonicMs() - startMs
    } catch (error) {
      const isLate =
        error instanceof MyelinError && error.code === 'BASE_DEADLINE' && !signal?.aborted
      throw isLate ? this.#notFound(name, timeoutMs) : error
    } finally {
      search.callers -= 1
      if (search.callers === 0) this.#searches.delete(key)
    }
  }

  async #search(name: string, wait: NameWait, search: Search): Promise<void> {
    const { agent, clock } = this.#parts
    while (search.callers > 0) {
      const validMs = this.#toProbe(name, wait) ? limits.lookupPauseMs : limits.lookupValidMs
      if (this.#claims.isLookupDue(name, validMs)) {
        const lookup =
          agent.runningMesh?.bounded && this.#lookUp(name, agent.runningMesh.bounded.names)
        search.lookup ??= lookup
        await lookup
      }
      if (this.#claims.isLookupDue(name, limits.lookupValidMs)) {
        await sleep(clock, limits.lookupPauseMs, agent.fabric.closeSignal)
        continue
      }
      const open = this.#toProbe(name, wait)
      if (open === undefined) return
      const room = limits.probesMax - this.#probing.size
      const probes = open.filter((id) => !this.#probing.has(id)).slice(0, room)
      const pause = sleep(clock, limits.nameLookMs, agent.fabric.closeSignal)
      await Promise.race([pause, ...probes.map((id) => this.#probe(id))])
    }
  }

  /** On a slow link, the first questions run out of time although members are connected. */
  async #lookUp(name: string, names: BoundedNames): Promise<void> {
    const { agent, clock } = this.#parts
    const endMs = clock.monotonicMs() + limits.unansweredLookupsMs
    await names.lookUp(name)
    while (
      !names.isAnswered(name) &&
      agent.fabric.sessionsByPeer().size > 0 &&
      clock.monotonicMs() < endMs
    ) {
      await sleep(clock, limits.lookupPauseMs, agent.fabric.closeSignal)
      await names.lookUp(name)
    }
  }

  /** Returns the agents whose probe is missing, none if only discovery can help, and undefined if waiting changes nothing. */
  #toProbe(name: string, wait: NameWait): AgentId[] | undefined {
    const { agent, isDiscovering, mayBeTrusted } = this.#parts
    const { fabric } = agent
    const candidates = this.#claims.candidates(name)
    const away = candidates.filter((id) => !fabric.isConnected(id) && mayBeTrusted(id))
    const isHidden = (id: AgentId) =>
      isIndirect(wait) || (wait.isDurable && isIndirect({ path: fabric.mailbox.usualPath(id) }))
    const isDue = (id: AgentId) => !isHidden(id) && this.#lastProbe(id) === undefined
    if (candidates.length === 0) {
      if (name === '' || fabric.targets.findOtherwise?.(name) !== undefined) return undefined
      const open = this.#nameless(name).filter(isDue)
      // The `join` of a peer resolves a moment before its session is open on this side.
      const isArriving = fabric.handshakes.admitted > 0
      return open.length > 0 || isArriving || isDiscovering() ? open : undefined
    }
    if (away.length === 0) return undefined
    const awaitsSuccessor = isDiscovering() && !wait.isDurable && !isIndirect(wait)
    if (!awaitsSuccessor && this.#claims.claimants(name).length < 2) return undefined
    const open = away.filter(isDue)
    if (open.length > 0) return open
    const isAbsent = (id: AgentId) => away.includes(id) && this.#lastProbe(id)?.absence
    return awaitsSuccessor && candidates.every(isAbsent) ? [] : undefined
  }

  /** Trusted peers that were given by their address, or introduced, tell their name in the first session. */
  #nameless(name: string): AgentId[] {
    const { agent, trust } = this.#parts
    const { fabric } = agent
    return fabric.targets
      .named((own) => own === undefined)
      .filter((id) => {
        const { addresses = [], record } = fabric.known(id) ?? {}
        const isOpen = addresses.length > 0 && (record?.name ?? name) === name
        return isOpen && trust.get(id) !== undefined && !fabric.isConnected(id)
      })
  }

  /** It goes on when its callers have given up, so that the next call knows more. */
  async #probe(id: AgentId): Promise<void> {
    const { agent, clock } = this.#parts
    this.#probing.add(id)
    const outcome: unknown = await agent.fabric.connect(id).catch((error: unknown) => error)
    this.#probing.delete(id)
    this.#probes.delete(id)
    const absence =
      outcome instanceof MyelinError && absences.test(outcome.code) ? outcome : undefined
    // A session speaks for itself, and its end calls for another probe.
    if (!agent.fabric.isConnected(id))
      this.#probes.take(id, () => ({ endedMs: clock.monotonicMs(), absence }))
  }

  #lastProbe(id: AgentId): Probe | undefined {
    const probe = this.#probes.peek(id)
    const ageMs = this.#parts.clock.monotonicMs() - (probe?.endedMs ?? 0)
    // Probes of different length would otherwise never be valid together.
    const isRepeated = this.#probing.has(id) && ageMs < 2 * limits.nameWaitMs
    return ageMs < limits.probeValidMs || isRepeated ? probe : undefined
  }

  #notFound(name: string, timeoutMs: number): Error {
    const [agent] = this.#claims.candidates(name)
    if (agent !== undefined && this.#claims.isLookupDue(name, limits.lookupValidMs)) {
      const message = `"${name}": no member of the mesh has said who has this name; check the hubs, or give an agent id`
      return new FabricError('FABRIC_UNREACHABLE', message, { kind: 'recoverable' })
    }
    const hint = `none was found within ${timeoutMs} ms, so check the name and that the agent runs`
    if (agent === undefined)
      return new FabricError('FABRIC_PEER_UNKNOWN', `"${name}": no peer has this name; ${hint}`, {
        kind: 'usage',
      })
    const message = `"${name}" (${agent}) has not answered within ${timeoutMs} ms; check that it runs, or send it mail`
    return new FabricError('FABRIC_UNREACHABLE', message, {
      kind: 'recoverable',
      cause: this.#probes.peek(agent)?.absence,
    })
  }
}

function isIndirect({ path }: NameWait): boolean {
  return !['auto', 'direct'].includes(path ?? 'auto')
}

/** Calls share a search if they wait for the same. */
function keyOf(name: string, wait: NameWait): string {
  return `${isIndirect(wait)} ${wait.isDurable === true} ${name}`
}
