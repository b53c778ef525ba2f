// The dark domains of a running agent. Each has a home of its own in that of the agent, and is a service like
// the agent itself: commands and programs in other languages reach it through its home.

import { describeError, type Logger } from '@myelin/base'
import { type AgentDark, domainFolder } from './agent-dark.ts'
import type { DarkDomain, DomainAgent } from './dark-domains.ts'
import {
  type DomainConfiguration,
  loadDomainSettings,
  type SettingsCore,
} from './domain-settings.ts'
import type { DarkMethods } from './protocol.ts'

interface Service {
  close(): Promise<void>
}

/** What domains need of the daemon that carries them. */
export interface CarryingDaemon {
  readonly home: string
  /** Resolves when it has started. It never does if the start fails. */
  readonly started: Promise<void>
  /** Starts a further daemon in this process, with the agent that `create` returns. */
  startInside(inner: {
    readonly home: string
    readonly configuration: DomainConfiguration
    readAgain(): Promise<DomainConfiguration>
    create(options: { readonly prepare: (agent: DomainAgent) => void }): Promise<DomainAgent>
  }): Promise<Service>
}

export interface DarkDaemonParts {
  readonly dark: AgentDark
  readonly daemon: CarryingDaemon
  readonly core: SettingsCore
  readonly logger: Logger
}

export class DarkDaemons implements AsyncDisposable {
  /** Resolves when the stored domains have opened or failed. Until then, the list of domains is not whole. */
  readonly ready: Promise<void>
  readonly #parts: DarkDaemonParts
  readonly #running = new Map<string, Service>()

  constructor(parts: DarkDaemonParts) {
    this.#parts = parts
    parts.dark.stopService = (name) => this.close(name)
    this.ready = parts.daemon.started.then(() => this.#openStored())
  }

  /** Opens the domains that were created earlier. One that fails does not keep the others from opening. */
  async #openStored(): Promise<void> {
    const { dark, logger } = this.#parts
    for (const name of await dark.stored())
      await this.open({ name }).catch((error) => {
        const reason = describeError(error)
        dark.unopened.set(name, reason)
        logger.log('warn', 'dark-domain-closed', { name, reason })
      })
  }

  async open({
    name,
    isPrivate,
  }: DarkMethods['dark-create']['params']): Promise<DarkDomain<DomainAgent>> {
    const { dark, daemon, core } = this.#parts
    const logger = this.#parts.logger.child({ domain: name })
    let domain: DarkDomain<DomainAgent> | undefined
    const home = domainFolder(daemon.home, name)
    const readAgain = (): Promise<DomainConfiguration> => loadDomainSettings(core, home)
    const service = await daemon.startInside({
      home,
      configuration: await readAgain(),
      readAgain,
      create: async ({ prepare }) => {
        domain = await dark.open({ name, isPrivate, logger, prepare })
        return domain.agent
      },
    })
    this.#running.set(name, service)
    return domain as DarkDomain<DomainAgent>
  }

  async close(name: string): Promise<void> {
    await this.#running.get(name)?.close()
    this.#running.delete(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.close(name)))
  }
}
