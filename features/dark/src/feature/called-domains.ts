// The domains that an agent calls. Each is pinned to its dark address from before the agent listens or resumes mail,
// so that nothing for it takes another path.

import { describeError, type Timer } from '@myelin/base'
import { FabricError } from '@myelin/fabric'
import type { FeatureHost, HealthLine, Isolation } from '@myelin/feature'
import { blockOf } from '@myelin/guard'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { darkAddress, darkTransportName } from '@myelin/transport/hidden-address'
import {
  type DarkName,
  type DarkNameFault,
  decodeDarkName,
  encodeDarkName,
  isDarkName,
} from '../address.ts'
import { CalledNames } from './called-names.ts'
import type { DarkNetwork } from './dark-network.ts'

export interface CallingCore {
  /** Undefined unless the agent is in a domain itself. */
  readonly isolation: Isolation | undefined
  readonly configuration: { readonly mesh: { readonly isOn: boolean } }
  rememberedPeers(): readonly AgentId[]
  rememberedAddresses(peer: AgentId): readonly string[]
}

type CallingHost = FeatureHost<object, CallingCore>

/** The pause before a search for the recipients of waiting mail. It doubles up to the maximum. */
const searchMs = { first: 5_000, max: 300_000 } as const
/** Each costs several onion routes in every search. */
const searchedMax = 16

const nameHints: Readonly<Record<DarkNameFault, string>> = {
  dark_name_form: 'copy it whole: 56 letters and digits before ".dark"',
  dark_name_version: 'it is of a newer version: update this agent',
  dark_name_checksum: 'a letter is missing or changed: copy it whole',
  dark_name_key: 'no domain can have this name: ask for the right one',
}

export class CalledDomains implements AsyncDisposable {
  readonly #host: CallingHost
  readonly #names: CalledNames
  readonly #network: () => Promise<DarkNetwork>
  readonly #watching = new DisposableStack()
  /** Ordinary agents that were named as domains. A stored pin would cut them off for good. */
  readonly #ordinary = new Set<AgentId>()
  #timer: Timer | undefined
  #isClosed = false

  private constructor(host: CallingHost, names: CalledNames, network: () => Promise<DarkNetwork>) {
    this.#host = host
    this.#names = names
    this.#network = network
    this.#watching.use(
      host.fabric.watchPeers((event) => {
        if (event.kind === 'connected' && event.peer.transport === darkTransportName)
          names.confirm(event.peer.agent)
      }),
    )
    this.#watching.use(
      host.home.trust.watch((agent, _before, change, isOurs) => {
        if (!isOurs) this.#refresh()
        else if (change === 'removed') names.forget(agent).catch(() => {})
      }),
    )
  }

  /** Throws `NODE_HOME` if the stored names are damaged. */
  static async open(
    host: CallingHost,
    network: () => Promise<DarkNetwork>,
  ): Promise<CalledDomains> {
    const { fabric, home, core } = host
    const isNeeded = (agent: AgentId): boolean =>
      home.trust.get(agent) !== undefined || recipientsOf(host).includes(agent)
    const names = await CalledNames.open({ ...host, isNeeded })
    const called = new CalledDomains(host, names, network)
    for (const agent of names.agents) called.#pin(agent)
    // However the address was learned, a peer that has no other one is a domain.
    for (const agent of core.rememberedPeers())
      if (core.rememberedAddresses(agent).join() === darkAddress(agent)) called.#add(agent)
    fabric.findBy((target) => called.#find(target))
    // In a domain, a search would tell members who has called.
    if (core.configuration.mesh.isOn && core.isolation === undefined)
      called.#searchLater(recipientsOf(host), searchMs.first)
    return called
  }

  has(agent: AgentId): boolean {
    return this.#names.has(agent)
  }

  nameOf(agent: AgentId): DarkName {
    const callerKey = this.#names.callerKeyOf(agent)
    return { publicKey: publicKeyOf(agent), ...(callerKey && { callerKey }) }
  }

  /** Returns the agent that a name stands for. Throws `FABRIC_PEER_UNKNOWN` for a name that is damaged. */
  learn(text: string): AgentId {
    const name = decodeDarkName(text)
    if (!name.ok) {
      const message = `a dark name cannot be read (${name.fault}); ${nameHints[name.fault]}`
      throw new FabricError('FABRIC_PEER_UNKNOWN', message, { kind: 'usage' })
    }
    const agent = agentIdOf(name.value.publicKey)
    this.#add(agent, name.value.callerKey)
    return agent
  }

  health(): readonly HealthLine[] {
    const hint = 'remove the cause, then run: myelin trust add ADDRESS.dark'
    return this.#names.faults.map((says) => ({
      check: 'names',
      state: 'warning',
      says,
      mend: hint,
    }))
  }

  /** The pin stays while the agent runs, because work for the domain may still be in flight. */
  async forget(agent: AgentId): Promise<void> {
    this.#refresh()
    await this.#names.forget(agent)
    await this.#names.settled()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#watching[Symbol.dispose]()
    await this.#names.settled()
  }

  #find(target: string): AgentId | undefined {
    if (isDarkName(target)) return this.learn(target)
    const { core, fabric } = this.#host
    const agent = target as AgentId
    if (core.isolation === undefined || this.has(agent)) return undefined
    // A domain writes to another one that has called it, and that it knows by its id alone.
    if (fabric.known(agent)?.record?.addresses.includes(darkAddress(agent))) this.#add(agent)
    return undefined
  }

  #add(agent: AgentId, callerKey?: Uint8Array): void {
    const { fabric, guard } = this.#host
    if (agent === fabric.id) return
    this.#refresh()
    const isNew = !this.has(agent)
    const addresses = fabric.known(agent)?.addresses ?? []
    if (addresses.some((address) => address !== darkAddress(agent))) this.#ordinary.add(agent)
    if (blockOf(guard, agent) !== 'removed')
      this.#names.add(agent, callerKey, { isStored: !this.#ordinary.has(agent) })
    if (isNew) this.#pin(agent)
    const isDark = ({ transport }: { readonly transport: string }): boolean =>
      transport === darkTransportName
    if (fabric.sessionsWith(agent).some(isDark)) this.#names.confirm(agent)
  }

  #refresh(): void {
    if (!this.#isClosed) for (const agent of this.#names.refresh()) this.#pin(agent)
  }

  #pin(agent: AgentId): void {
    const { fabric } = this.#host
    const addresses = [darkAddress(agent)]
    // The name without the key of the caller, which is a secret.
    fabric.learn({ agent, addresses, name: encodeDarkName({ publicKey: publicKeyOf(agent) }) })
    // Whatever addresses the domain names, this agent does not call them.
    fabric.pin(agent, addresses)
  }

  /** Version 0.3 has stored only the id with mail for a domain. A descriptor proves that an id is that of a domain. */
  #searchLater(recipients: readonly AgentId[], pauseMs: number): void {
    const { clock, logger } = this.#host
    if (this.#isClosed || this.#unknownAmong(recipients).length === 0) return
    this.#timer = clock.setTimer(pauseMs, () => {
      this.#search(this.#unknownAmong(recipients))
        .then(() => this.#searchLater(recipients, Math.min(2 * pauseMs, searchMs.max)))
        .catch((error) =>
          logger.log('debug', 'dark-search-ended', { reason: describeError(error) }),
        )
    })
  }

  async #search(recipients: readonly AgentId[]): Promise<void> {
    for (const agent of recipients.slice(0, searchedMax)) {
      const found = await (await this.#network()).directory.find(this.nameOf(agent))
      if (this.#isClosed) return
      if (!found.ok && found.fault !== 'descriptor_caller') continue
      this.#add(agent)
      this.#host.fabric.mailbox.pathsChanged()
    }
  }

  #unknownAmong(recipients: readonly AgentId[]): readonly AgentId[] {
    const { fabric, core } = this.#host
    const waiting = new Set(recipientsOf(this.#host))
    const addressesOf = (agent: AgentId): readonly string[] => [
      ...(fabric.known(agent)?.addresses ?? []),
      ...core.rememberedAddresses(agent),
    ]
    // A search for an ordinary agent would show the keepers of descriptors that there is mail for it.
    const isOrdinary = (agent: AgentId): boolean =>
      fabric.hiding.storedRecord(agent) !== undefined && fabric.hiding.routeTo(agent) !== 'dark'
    return recipients.filter(
      (agent) => waiting.has(agent) && addressesOf(agent).length === 0 && !isOrdinary(agent),
    )
  }
}

function recipientsOf({ fabric }: CallingHost): readonly AgentId[] {
  return fabric.mailbox.stats.outbox.map(({ to }) => to)
}
