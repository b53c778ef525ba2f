// A standing site as its owner sees it: joining, terms, programs and leaving. All of it works without a running
// agent. In one that runs, each change has taken effect when its call resolves.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { KeyedMutex } from '@myelin/base'
import { parameterFault } from '@myelin/feature'
import { type AgentId, decodeJoinToken, isOnlyRelay, type TrustEntry } from '@myelin/identity'
import { forgetTrainer } from './experiment-run.ts'
import type { SitesHost } from './host.ts'
import { coordinatorsMax } from './limits.ts'
import { runStore } from './names.ts'
import type { Program, ProgramId } from './program.ts'
import { ProgramList } from './program-list.ts'
import { requireSameUnit } from './site-account.ts'
import { SiteRunner } from './site-runner.ts'
import { type SiteRecord, SiteStore } from './site-store.ts'
import type { Launch, SiteTerms } from './site-terms.ts'

export interface SiteSetup {
  readonly terms?: SiteTerms | undefined
  readonly launch?: Launch | undefined
}

/** Trust by a setting, a pass or an introduction ends with its reason, so leaving must not keep it. */
function isOwnersChoice(entry: TrustEntry | undefined): boolean {
  return (
    entry !== undefined && !isOnlyRelay(entry) && entry.source !== 'mesh' && !entry.introducedBy
  )
}

export class Site {
  readonly host: SitesHost
  readonly store: SiteStore
  readonly programs: ProgramList
  /** Only in a daemon. */
  runner: SiteRunner | undefined
  readonly #mutex = new KeyedMutex<Site>()

  constructor(host: SitesHost) {
    this.host = host
    this.store = new SiteStore(host.home)
    this.programs = new ProgramList(this.store, host.clock)
  }

  async start(): Promise<void> {
    this.runner ??= new SiteRunner(this.host, this.store, this.programs)
    await this.#mutex.run(this, () => this.store.encrypt(this.host.random))
    await this.runner.review()
  }

  /** The first coordinator needs the whole setup, and a further one takes none. */
  join(token: string, { terms, launch }: SiteSetup, signal: AbortSignal): Promise<AgentId> {
    return this.#change(async () => {
      const { home, core, random } = this.host
      const decoded = decodeJoinToken(token)
      if (!decoded.ok)
        throw parameterFault(`the join token cannot be read (${decoded.fault}); copy all of it`)
      const { issuer: agent, isSwarm } = decoded.value
      if (isSwarm) throw parameterFault('a site joins no swarm; ask for a token without --swarm')
      if (home.path === undefined) throw parameterFault('an agent without a home cannot be a site')
      const before = await this.store.site()
      if (before !== undefined && (terms ?? launch) !== undefined)
        throw parameterFault(
          'this agent is a site already; join without terms, and change those with: myelin site change',
        )
      const site = before ?? (terms && launch && { terms, launch: this.store.seal(launch, random) })
      if (site === undefined) throw parameterFault('name the folder of your data with --data')
      if (terms !== undefined) await requireSameUnit(home.store, terms)
      const others = before?.coordinators.filter((one) => one.agent !== agent) ?? []
      if (others.length >= coordinatorsMax)
        throw parameterFault(`a site can join at most ${coordinatorsMax} coordinators`)
      const entry = home.trust.get(agent)
      const roles = entry?.roles ?? []
      const lacksRole = !roles.includes('member') && !roles.includes('coordinator')
      const earlier = before?.coordinators.find((one) => one.agent === agent)
      const joined = earlier ?? { agent, wasKnown: isOwnersChoice(entry), addsRole: lacksRole }
      await core.useJoinToken(token, {
        roles: lacksRole ? [...roles, 'coordinator'] : roles,
        signal,
      })
      await this.store.saveSite({
        ...site,
        version: 1,
        coordinators: [...others, joined],
      })
      return agent
    })
  }

  async change({ terms, launch }: SiteSetup): Promise<void> {
    await this.#change(async () => {
      const site = await this.require()
      if (terms !== undefined) await requireSameUnit(this.host.home.store, terms, site.terms)
      const sealed = launch && this.store.seal(launch, this.host.random)
      await this.store.saveSite({
        ...site,
        terms: terms ?? site.terms,
        launch: sealed ?? site.launch,
      })
    })
    await this.runner?.review({ restarts: true })
  }

  allow(program: Program): Promise<void> {
    return this.#change(() => this.require().then(() => this.programs.allow(program)))
  }

  decide(id: ProgramId, state: 'approved' | 'rejected' | 'removed'): Promise<void> {
    return this.#change(() => this.programs.decide(id, state))
  }

  /** Resolves with false if the site had not joined this agent. */
  drop(peer: AgentId): Promise<boolean> {
    return this.#change(async () => {
      const site = await this.store.site()
      if (!site?.coordinators.some(({ agent }) => agent === peer)) return false
      const coordinators = site.coordinators.filter(({ agent }) => agent !== peer)
      await this.store.saveSite({ ...site, coordinators })
      return true
    })
  }

  /** The privacy account stays, since the data is the same when the site joins again. */
  leave(): Promise<void> {
    return this.#change(async () => {
      const { home, core } = this.host
      const site = await this.store.site().catch(() => undefined)
      if (site !== undefined) await this.store.saveSite({ ...site, coordinators: [] })
      await this.runner?.review({ restarts: true })
      await forgetTrainer(this.host, this.store)
      for (const { agent, wasKnown, addsRole } of site?.coordinators ?? []) {
        const entry = home.trust.get(agent)
        const roles = entry?.roles.filter((role) => !addsRole || role !== 'coordinator') ?? []
        if (entry !== undefined && wasKnown) await home.trust.add({ ...entry, roles })
        else if (entry !== undefined && roles.join() === 'relay')
          await home.trust.add({ ...entry, roles, source: 'configuration' })
        else if (!wasKnown) await core.forgetJoined(agent)
      }
      if (home.path !== undefined)
        await rm(join(home.path, runStore), { recursive: true, force: true })
      await this.store.clear()
    })
  }

  async require(): Promise<SiteRecord> {
    const site = await this.store.site()
    if (site !== undefined) return site
    throw parameterFault(
      'this agent is no site; make it one with: myelin site join TOKEN --data DIR',
    )
  }

  async #change<Value>(work: () => Promise<Value>): Promise<Value> {
    const value = await this.#mutex.run(this, work)
    await this.runner?.review()
    return value
  }
}
