// Dark domains at one agent: the names that it calls, and the domains whose routes it carries. Everything
// that needs cryptography of its own is loaded with the first call or domain.

import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import { checkOptions } from '@myelin/base/options'
import { fileNameFault, fileStore } from '@myelin/base/system'
import type { FeatureHost, HealthLine, IsolatedCalls } from '@myelin/feature'
import { peerFault, quoted } from '@myelin/feature'
import type { Standing } from '@myelin/guard'
import { type AgentId, agentNameRule, readAgentName } from '@myelin/identity'
import { darkAddress } from '@myelin/transport/hidden-address'
import type { CalledDomains, CallingCore } from './called-domains.ts'
import type { CarriedDomain, DomainCore } from './dark-domain.ts'
import type { DarkDomainOptions, DarkDomains, DarkResolution, DomainAgent } from './dark-domains.ts'
import { domainRules } from './dark-domains.ts'
import type { DarkNetwork } from './dark-network.ts'
import { DarkTransport } from './dark-transport.ts'
import type { Callers } from './domain-file.ts'
import {
  type DomainConfiguration,
  loadDomainSettings,
  refuseWaysOut,
  type SettingsCore,
} from './domain-settings.ts'
import { domainsFolder } from './store-names.ts'

export interface DarkCore extends DomainCore, CallingCore, Omit<SettingsCore, 'configuration'> {
  readonly configuration: CallingCore['configuration'] & DomainConfiguration
  /** Throws if the owner refuses anonymous paths, and warns once of requirements that do not reach this one. */
  checkAnonymousPath(path: string, hasKeyRule: boolean): void
}

type DarkHost = FeatureHost<object, DarkCore>

/** The role of a domain that this agent has called. */
const calledRoles = ['service']

export class AgentDark implements DarkDomains<DomainAgent>, AsyncDisposable {
  readonly transport: DarkTransport
  readonly called: CalledDomains
  readonly calls: IsolatedCalls = {
    callerKeyOf: (agent) => this.called.nameOf(agent).callerKey,
    worn: (agent) => this.#renew(agent),
  }
  /** Stored domains that the daemon could not open, with the reason. */
  readonly unopened: Map<string, string> = new Map()
  /** A daemon sets it, to stop what it runs for a domain that is removed. */
  stopService: ((name: string) => Promise<void>) | undefined
  readonly #host: DarkHost
  readonly #domains = new Map<string, CarriedDomain>()
  readonly #open: () => Promise<DarkNetwork>
  #isClosed = false

  /** `open` opens the feature. */
  constructor(host: DarkHost, called: CalledDomains, open: () => Promise<DarkNetwork>) {
    this.called = called
    this.#host = host
    this.#open = open
    this.transport = new DarkTransport({ clock: host.clock, network: open, ...this.calls })
  }

  get domains(): readonly CarriedDomain[] {
    return [...this.#domains.values()]
  }

  async open(options: DarkDomainOptions<DomainAgent>): Promise<CarriedDomain> {
    refuseWaysOut(options)
    checkOptions('dark.open', options, domainRules)
    const {
      home: { path: home, passphrase },
      core,
      clock,
      random,
    } = this.#host
    const name = readAgentName(options.name)
    if (core.isolation !== undefined)
      throw peerFault('an agent in a dark domain cannot carry another one')
    if (name === undefined)
      throw peerFault(`"${options.name}" cannot be the name of a domain; use ${agentNameRule}`)
    if (this.#domains.has(name)) throw peerFault(`the domain "${name}" is open already`)
    const folder = home === undefined ? undefined : domainFolder(home, name)
    const settings = await loadDomainSettings(core, folder, options)
    const hasKeyRule =
      Object(options.session).postQuantumPeers !== undefined ||
      settings.session.postQuantumPeers !== 'pin'
    core.checkAnonymousPath('the callers of a dark domain', hasKeyRule)
    if (folder !== undefined) {
      const fault = await fileNameFault(folder, name)
      if (fault !== undefined) throw peerFault(`${fault}; choose another name for the domain`)
      await mkdir(folder, { recursive: true, mode: 0o700 })
    }
    // Closing the feature closes its domains.
    await this.#open()
    const { CarriedDomain } = await import('./dark-domain.ts')
    const domain = await CarriedDomain.open({
      core,
      clock,
      random,
      passphrase,
      options: { ...options, name },
      settings,
      home: folder,
      network: this.#open,
    })
    if (this.#isClosed) {
      await domain[Symbol.asyncDispose]()
      throw peerFault('the agent is closed')
    }
    this.#domains.set(name, domain)
    this.unopened.delete(name)
    return domain
  }

  async stored(): Promise<readonly string[]> {
    const { path: home } = this.#host.home
    if (home === undefined) return []
    const entries = await readdir(domainFolder(home, ''), { withFileTypes: true }).catch(() => [])
    return entries.filter((entry) => !entry.isFile()).map(({ name }) => name)
  }

  async remove(name: string): Promise<void> {
    const domain = this.#domains.get(name)
    if (domain !== undefined) {
      this.#domains.delete(name)
      await this.stopService?.(name)
      await domain[Symbol.asyncDispose]()
      if (this.#host.home.path === undefined) return
    }
    const folder = await this.#storedFolder(name)
    const { lockDomain } = await import('./domain-file.ts')
    // Throws if another process carries the domain.
    lockDomain(folder)[Symbol.dispose]()
    // The key goes first: what a crash leaves must not open under this address without its list of callers.
    await rm(join(folder, 'agent.key'), { force: true })
    await rm(folder, { recursive: true, force: true })
    this.unopened.delete(name)
  }

  /** The names of all domains, open or stored. */
  async names(): Promise<readonly string[]> {
    return [...new Set([...this.#domains.keys(), ...(await this.stored())])]
  }

  /** Changes who may call a domain, whether it is open or not. Resolves with the result. */
  async changeCallers(name: string, change: (file: Callers) => Callers): Promise<Callers> {
    const domain = this.#domains.get(name)
    if (domain !== undefined) return await domain.change(change)
    const folder = await this.#storedFolder(name)
    const { lockDomain, readDomainFile, writeDomainFile } = await import('./domain-file.ts')
    using _lock = lockDomain(folder)
    const store = fileStore(folder)
    const before = await readDomainFile(store)
    const after = change(before)
    if (after !== before) await writeDomainFile(store, { ...before, ...after })
    return after
  }

  async resolve(text: string): Promise<DarkResolution> {
    const agent = this.called.learn(text)
    const { directory } = await this.#open()
    const found = await directory.find(this.called.nameOf(agent))
    const { points = [], workBits = 0 } = found.ok ? found.value : {}
    return { agent, fault: found.ok ? undefined : found.fault, points: points.length, workBits }
  }

  /** The lines on the agent itself, without the domains that it carries. */
  ownHealth(): readonly HealthLine[] {
    return [...(this.#host.core.isolation?.health?.() ?? []), ...this.called.health()]
  }

  /** Why a peer is admitted that nothing else supports: it was called by its name, or all may call this agent. */
  vouch(agent: AgentId): Pick<Standing, 'by' | 'roles'> | undefined {
    const guests = this.#host.core.isolation?.roles
    if (guests !== undefined) return { by: 'guest', roles: guests }
    return this.called.has(agent) ? { by: 'name', roles: calledRoles } : undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.domains.map((domain) => domain[Symbol.asyncDispose]()))
    this.#domains.clear()
  }

  async #storedFolder(name: string): Promise<string> {
    const { path: home } = this.#host.home
    if (home !== undefined && (await this.stored()).includes(name)) return domainFolder(home, name)
    const mend = 'list the domains of this agent with: myelin dark list'
    throw peerFault(`there is no domain ${quoted(name)}; ${mend}`)
  }

  /** Moves the session to other routes, without losing a message. */
  #renew(peer: AgentId): void {
    const { fabric } = this.#host
    if (!fabric.isConnected(peer)) return
    fabric.move(peer, [darkAddress(peer)]).catch((error) => {
      this.#host.logger.log('debug', 'dark-route-stays', { reason: describeError(error) })
    })
  }
}

export function domainFolder(home: string, name: string): string {
  return join(home, domainsFolder, name)
}
