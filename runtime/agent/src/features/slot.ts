// One feature in one agent. It opens when it is first needed, holds back the feature's messages until
// then, and closes once.

import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError, withDeadline } from '@myelin/base'
import type { Handler } from '@myelin/fabric'
import {
  type AnyFeature,
  type Attachment,
  type FeatureDuties,
  type FeatureHost,
  type FeatureSlot,
  type FeatureStore,
  type HealthLine,
  isInStore,
  NodeError,
  registerBytes,
} from '@myelin/feature'
import { createdEnding, databaseEndings, lockBeside } from '@myelin/storage'
import type { MessageType } from '@myelin/wire'
import { featureFault } from './declaration-check.ts'
import { fipsFault, isBuiltIn, isOffInFipsMode } from './feature-list.ts'
import { FeatureMessages } from './feature-messages.ts'

/** The host without what differs from feature to feature. */
export interface SharedHost extends Omit<FeatureHost, 'handle'> {
  /** False if `home.store` is in memory, or the program's own. */
  readonly isStoreInFolder: boolean
}

/** A feature that does not answer in this time, in ms, must not hold up the report on all others. */
const healthMs = 2000
/** A feature that needs longer to close, in ms, is given up, so that the agent can end. */
const closeMs = 20_000

export class Slot implements FeatureSlot<FeatureDuties, Attachment> {
  readonly feature: AnyFeature
  readonly host: FeatureHost & SharedHost & { use(feature: AnyFeature): Slot }
  running: FeatureDuties | undefined
  attached: Attachment = {}
  /** What `serve` has returned, while the agent runs as a daemon. */
  service: AsyncDisposable | undefined
  readonly #messages: FeatureMessages
  #opening: Promise<FeatureDuties> | undefined
  #ending: Promise<void> | undefined
  #locks = new DisposableStack()
  /** Why the last attempt to open has failed. */
  #failure: string | undefined
  #isClosed = false

  constructor(feature: AnyFeature, shared: SharedHost, slotOf: (feature: AnyFeature) => Slot) {
    this.feature = feature
    const isOpen = () => this.running !== undefined && !this.#isClosed
    this.#messages = new FeatureMessages({
      name: feature.name,
      isOpen,
      open: () => this.openAnew(),
    })
    this.host = {
      ...shared,
      handle: (type, handler) => this.#messages.handle(type, handler as Handler<unknown>),
      use: (other) => {
        if (feature.needs?.includes(other)) return slotOf(other)
        throw featureFault(`the feature "${feature.name}" uses "${other.name}"; list it in "needs"`)
      },
    }
  }

  async attach(): Promise<void> {
    const { fabric } = this.host
    for (const type of this.feature.messageTypes ?? []) {
      const name = typeof type === 'string' ? type : type.name
      if (typeof type === 'string') registerBytes(fabric, name)
      else fabric.types.register(('load' in type ? await type.load() : type) as MessageType)
      this.#messages.declare(name)
      fabric.handle(name, (message) => this.#messages.receive(message))
    }
    this.attached = (await this.feature.attach?.(this.host as never, this)) ?? {}
  }

  /** Waits for a feature that is configured. One that only has stored state opens in the background. */
  async start(): Promise<void> {
    if (isOffInFipsMode(this.feature)) return
    if (this.feature.isConfigured?.(this.host as never)) await this.open()
    else if (await this.#hasStoredState())
      this.open().catch((error) => {
        const event = `${this.feature.name}-unavailable`
        this.host.logger.log('error', event, { reason: describeError(error) })
      })
  }

  open(): Promise<FeatureDuties> {
    // This is no failure of the feature, or any peer that asks for it could spoil the agent's health.
    if (isOffInFipsMode(this.feature)) return Promise.reject(fipsFault(this.feature))
    if (this.#ending !== undefined) return this.#ending.catch(() => {}).then(() => this.open())
    this.#opening ??= this.#open().then(
      (running) => {
        this.#failure = undefined
        this.running = running
        return running
      },
      (error) => {
        this.#failure = describeError(error)
        this.#forget()
        throw error
      },
    )
    return this.#opening
  }

  /** The same for new work, which a feature that is closing does not get. */
  openAnew(): Promise<FeatureDuties> {
    return this.#isClosed ? Promise.reject(closedFault()) : this.open()
  }

  async openIfUsed(): Promise<FeatureDuties | undefined> {
    const isUsed = this.#opening !== undefined || (await this.#hasStoredState())
    return isUsed ? await this.open() : undefined
  }

  /** Never rejects. */
  async health(): Promise<readonly HealthLine[]> {
    if (this.#failure !== undefined) {
      const mend = 'remove the cause that it names, and restart the agent'
      return [{ check: 'open', state: 'fault', says: this.#failure, mend }]
    }
    if (this.#opening === undefined && this.attached.health === undefined) return []
    try {
      const asking = (async () => await ((await this.#opening) ?? this.attached).health?.())()
      const limit = { clock: this.host.clock, timeoutMs: healthMs, what: 'its report' }
      const lines = (await withDeadline(asking, limit)) ?? []
      if (Array.isArray(lines) && lines.every(isHealthLine)) return lines
      throw new Error('its "health" has to return a list of { state: ok, warning or fault, says }')
    } catch (error) {
      return [{ check: 'open', state: 'fault', says: describeError(error) }]
    }
  }

  /** A later use opens the feature again, without state. */
  end(): Promise<void> {
    this.#ending ??= this.#end(this.open()).finally(() => {
      this.#ending = undefined
    })
    return this.#ending
  }

  /** Running handlers get `drainMs` to end. Rejects if the feature itself does not answer. */
  async close(drainMs: number): Promise<void> {
    this.#isClosed = true
    const { clock, fabric } = this.host
    // Mail stays in the inbox for the next start.
    for (const type of this.#messages.types) fabric.mailbox.limitHandler(type, () => false)
    if (this.#opening === undefined && this.#ending === undefined) return
    const what = `closing the feature "${this.feature.name}"`
    // Built-in features wait for their last transfers. One of a program that hangs must not profit from other traffic.
    const isPatient = isBuiltIn(this.feature) && !fabric.isCloseLimited
    const progress = isPatient ? (): number => fabric.traffic().bytesSent : undefined
    await withDeadline(this.#close(drainMs), {
      clock,
      timeoutMs: drainMs + closeMs,
      progress,
      what,
    })
  }

  async #close(drainMs: number): Promise<void> {
    await this.#ending?.catch(() => {})
    const running = await this.#opening?.catch(() => undefined)
    using _locks = this.#locks
    await this.#drain(drainMs)
    await running?.close?.()
  }

  /** Resolves with false if handlers are still running. */
  async #drain(timeoutMs: number): Promise<boolean> {
    const handled = this.#messages.handled()
    if (handled === undefined || timeoutMs === 0) return handled === undefined
    const waiting = withDeadline(handled, { clock: this.host.clock, timeoutMs, what: 'handlers' })
    return await waiting.then(
      () => true,
      () => false,
    )
  }

  async #open(): Promise<FeatureDuties> {
    if (this.#isClosed) throw closedFault()
    const { name, stores = [] } = this.feature
    const { path: home } = this.host.home
    for (const { path, writers } of stores) {
      if (writers !== 'one' || home === undefined) continue
      const message = `another process has "${path}" of the feature "${name}" open in ${home}; stop it, or use another home`
      const inUse = (cause: unknown) => new NodeError('NODE_FEATURE', message, { cause })
      this.#locks.use(lockBeside(join(home, path.replaceAll('/', '-')), inUse))
    }
    return (await this.feature.open?.(this.host as never, this.attached)) ?? {}
  }

  async #end(opening: Promise<FeatureDuties>): Promise<void> {
    const running = await opening
    const { name, stores = [] } = this.feature
    if (running.end === undefined) throw featureFault(`the feature "${name}" cannot be ended`)
    await running.end()
    // New messages wait from here on. A handler that went on would write the stores again.
    this.running = undefined
    try {
      const isDrained = await this.#drain(closeMs)
      await running.close?.()
      if (!isDrained)
        throw featureFault(
          `the feature "${name}" is still handling a message, so its stores stay; end it again`,
        )
      for (const store of stores)
        if (!store.outlivesEnd)
          for (const path of await this.#pathsOf(store)) await this.#delete(path)
    } finally {
      this.#forget()
    }
  }

  async #delete(path: string): Promise<void> {
    const { path: home, store } = this.host.home
    for (const name of await this.#storedUnder(path)) await store.delete(name)
    if (home === undefined) return
    // A log of SQLite that stayed would be applied to the next database of this name.
    for (const suffix of databaseEndings)
      await rm(join(home, path + suffix), { recursive: true, force: true })
  }

  #forget(): void {
    this.#opening = undefined
    this.#locks.dispose()
    this.#locks = new DisposableStack()
    this.#messages.forgetHandlers()
  }

  async #hasStoredState(): Promise<boolean> {
    const { path: home } = this.host.home
    for (const store of this.feature.stores ?? []) {
      if (store.opensFeature === false) continue
      for (const path of await this.#pathsOf(store)) {
        if (
          home !== undefined &&
          ['', createdEnding].some((end) => existsSync(join(home, path + end)))
        )
          return true
        if ((await this.#storedUnder(path)).length > 0) return true
      }
    }
    return false
  }

  /** The path of a store, or the files that its pattern stands for. */
  async #pathsOf(store: FeatureStore): Promise<readonly string[]> {
    const [head = '', tail] = store.path.split('*')
    if (tail === undefined) return [head]
    const { path: home, store: entries } = this.host.home
    const files = home !== undefined && existsSync(home) ? await readdir(home) : []
    const keys = this.host.isStoreInFolder ? [] : await entries.list(head)
    return [...files, ...keys].filter((name) => isInStore(store, name))
  }

  /** The keys of a store that is no folder. */
  async #storedUnder(path: string): Promise<readonly string[]> {
    if (this.host.isStoreInFolder) return []
    const names = await this.host.home.store.list(path)
    return names.filter((name) => name === path || name.startsWith(`${path}/`))
  }
}

function isHealthLine(line: Partial<HealthLine> | undefined): boolean {
  return ['ok', 'warning', 'fault'].includes(line?.state ?? '') && typeof line?.says === 'string'
}

function closedFault(): NodeError {
  return new NodeError('NODE_FEATURE', 'the agent is closed', { kind: 'usage', reason: 'closed' })
}
