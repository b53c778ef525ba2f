// A dark domain: an agent with a key of its own that is reached by its name, over onion routes and in no other
// way. It runs in the process of the agent that carries its routes.

import {
  type Clock,
  concatBytes,
  type Logger,
  Mutex,
  type Random,
  type Store,
  utf8Encode,
} from '@myelin/base'
import { fileStore, memoryStore } from '@myelin/base/system'
import { wipe } from '@myelin/crypto'
import { blake3DeriveKey } from '@myelin/crypto/blake3'
import type { Isolation } from '@myelin/feature'
import type { Policy } from '@myelin/guard'
import type { AgentKeys } from '@myelin/identity'
import { settlingMs } from '@myelin/onion/routes'
import type { DatagramTransport } from '@myelin/transport'
import { callerKeyBytes, encodeDarkName } from '../address.ts'
import type { DarkDomain, DarkDomainOptions, DomainAgent } from './dark-domains.ts'
import { reachHealth } from './dark-health.ts'
import type { DarkNetwork } from './dark-network.ts'
import type { DarkService, DarkServiceState } from './dark-service.ts'
import { DarkTransport, noDatagrams } from './dark-transport.ts'
import {
  type Callers,
  callersIn,
  confirmed,
  type DomainFile,
  heldIn,
  invited,
  lockDomain,
  readDomainFile,
  revoked,
  writeDomainFile,
} from './domain-file.ts'
import type { DomainConfiguration } from './domain-settings.ts'

/** What the agent of a domain is created with, besides its settings. */
interface DomainAgentOptions {
  readonly name: string
  readonly policy: Policy | undefined
  readonly clock: Clock
  readonly random: Random
  readonly passphrase: string | undefined
  readonly logger?: Logger
  readonly store?: Store
  readonly home?: string
  readonly control?: boolean
  readonly log: undefined
  readonly prepare?: (agent: DomainAgent) => void
  readonly datagramTransport: DatagramTransport
  readonly isolation: Isolation
}

/** What domains need of the agent that carries them. */
export interface DomainCore {
  createAgent(options: DomainAgentOptions): Promise<DomainAgent>
  /** Opens the keys of an agent in a store, or creates them. */
  openKeys(store: Store): Promise<{ readonly keys: object; readonly isNew: boolean }>
}

export interface DomainParts {
  readonly options: DarkDomainOptions<DomainAgent>
  readonly settings: DomainConfiguration
  /** The folder of the domain. Undefined keeps it in memory. */
  readonly home: string | undefined
  readonly passphrase: string | undefined
  readonly clock: Clock
  readonly random: Random
  network(): Promise<DarkNetwork>
  readonly core: DomainCore
}

const callerContext = 'myelin 2026 dark key of a caller'

export class CarriedDomain implements DarkDomain<DomainAgent> {
  readonly #parts: DomainParts
  readonly #store: Store
  readonly #keys: AgentKeys
  readonly #seed: Uint8Array
  readonly #openedMs: number
  #file: DomainFile
  readonly #changeMutex = new Mutex()
  #lock: Disposable | undefined
  #agent: DomainAgent | undefined
  #service: DarkService | undefined

  private constructor(parts: DomainParts, store: Store, keys: AgentKeys, file: DomainFile) {
    this.#parts = parts
    this.#store = store
    this.#keys = keys
    const { seed, staticSecret } = keys.exportSecrets()
    wipe(staticSecret)
    this.#seed = seed
    this.#openedMs = parts.clock.monotonicMs()
    this.#file = file
  }

  /** Creates the domain if it is new, and resolves when it can be called. */
  static async open(parts: DomainParts): Promise<CarriedDomain> {
    const { options, home, core } = parts
    using opening = new DisposableStack()
    if (home !== undefined) opening.use(lockDomain(home))
    const store = options.store ?? (home === undefined ? memoryStore() : fileStore(home))
    const opened = await core.openKeys(store)
    // A domain that has lost its file may have been private.
    const stored = await readDomainFile(store)
    const { isPrivate = !opened.isNew, roles = ['guest'], callers = {} } = stored
    const file = {
      ...stored,
      isPrivate: options.isPrivate ?? isPrivate,
      roles: options.roles ?? roles,
      callers,
    }
    // Without a provider, the keys are in the file.
    const domain = new CarriedDomain(parts, store, opened.keys as AgentKeys, file)
    await domain.#save(file)
    await domain.#open()
    domain.#lock = opening.move()
    return domain
  }

  get name(): string {
    return this.#parts.options.name
  }

  get address(): string {
    return encodeDarkName({ publicKey: this.#keys.publicKey })
  }

  get agent(): DomainAgent {
    return this.#agent as DomainAgent
  }

  get isPrivate(): boolean {
    return this.#file.isPrivate
  }

  get callers(): readonly string[] {
    return callersIn(this.#file)
  }

  get held(): readonly string[] {
    return heldIn(this.#file)
  }

  get state(): DarkServiceState | undefined {
    return this.#service?.state
  }

  /** Whether the mesh has had time to find its members. */
  get isSettled(): boolean {
    return this.#parts.clock.monotonicMs() - this.#openedMs >= settlingMs
  }

  async invite(caller: string): Promise<string> {
    const { callers } = await this.change((file) => invited(file, caller, this.#parts.random))
    const callerKey = this.#keyOf(caller, callers?.[caller] as number)
    return encodeDarkName({ publicKey: this.#keys.publicKey, callerKey })
  }

  async revoke(caller: string): Promise<void> {
    await this.change((file) => revoked(file, caller))
  }

  async confirm(caller?: string): Promise<void> {
    await this.change((file) => confirmed(file, caller))
  }

  /** A change is on disk before it applies, and waits for those before it. */
  async change(change: (file: Callers) => Callers): Promise<Callers> {
    const [before, after] = await this.#changeMutex.run(async () => {
      const before = this.#file
      const next = change(before)
      if (next !== before) await this.#save({ ...before, ...next })
      return [before, this.#file] as const
    })
    if (after !== before && after.isPrivate) await this.#service?.renew()
    // A session does not tell with which key it was opened.
    if (callersIn(before).some((caller) => !callersIn(after).includes(caller)))
      for (const { agent } of this.agent.peers()) await this.agent.disconnect(agent)
    return after
  }

  /** Ends the domain until it is opened again. */
  async [Symbol.asyncDispose](): Promise<void> {
    using _lock = this.#lock
    await this.#changeMutex.settled()
    await this.#agent?.close()
    this.#service?.[Symbol.dispose]()
    wipe(this.#seed)
    this.#keys[Symbol.dispose]()
  }

  async #open(): Promise<void> {
    const { options, settings, home, passphrase, clock, random, network, core } = this.#parts
    const { name, policy, prepare, logger, control } = options
    const transport: Isolation['transport'] = (calls) =>
      new DarkTransport({
        ...calls,
        clock,
        network,
        open: async (called) => {
          const service = (await network()).serve({
            seed: this.#seed,
            publicKey: this.#keys.publicKey,
            callerKeys: () => this.#callerKeys(),
            called,
            clockWindowMs: settings.session.timestampWindowMs,
          })
          this.#service = service
          await service.start()
          return { [Symbol.asyncDispose]: async () => service[Symbol.dispose]() }
        },
      })
    const { roles } = this.#file
    this.#agent = await core.createAgent({
      ...settings,
      name,
      policy,
      clock,
      random,
      passphrase,
      ...(prepare && { prepare }),
      ...(logger && { logger }),
      ...(control && { control }),
      // With this group, an agent would open a log of its own.
      log: undefined,
      ...(home === undefined ? { store: this.#store } : { home }),
      datagramTransport: noDatagrams,
      isolation: { transport, roles, health: () => reachHealth(this) },
    })
  }

  #callerKeys(): readonly Uint8Array[] | undefined {
    if (!this.#file.isPrivate) return undefined
    return this.callers.map((name) => this.#keyOf(name, this.#file.callers[name] as number))
  }

  #keyOf(caller: string, number: number): Uint8Array {
    const material = concatBytes(this.#seed, utf8Encode(`${number} ${caller}`))
    return blake3DeriveKey(callerContext, material, callerKeyBytes)
  }

  async #save(file: DomainFile): Promise<void> {
    await writeDomainFile(this.#store, file)
    this.#file = file
  }
}
