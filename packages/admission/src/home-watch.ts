// Applies changes that commands and other programs make in the home while the agent runs. Linux
// reports each write to the folder, so an idle agent can sleep. On other systems, where a change to
// an open file may not be reported, the agent checks at intervals.

import { type FSWatcher, watch } from 'node:fs'
import { type Clock, describeError, type Logger, type Timer } from '@myelin/base'
import type { KnownPeer } from '@myelin/fabric'
import type { Home, PeerMemory } from '@myelin/home'
import type { AgentAccess } from './agent-access.ts'

/** How often the home is checked if the system reports no changes. A check without news takes some microseconds. */
export const homeLookMs = 500
/** How often it is checked if the system reports changes, in case one was missed. */
const watchedCheckMs = 10_000
/** The time from the first write to the check, because a change needs several writes. */
const changeMs = 100

export interface HomeWatchParts {
  readonly home: Home
  /** The folder of the home. */
  readonly path: string | undefined
  readonly access: AgentAccess
  readonly memory: PeerMemory
  /** Tells the agent where a peer is. */
  learn(peer: KnownPeer): void
  readonly clock: Clock
  readonly logger: Logger
}

export class HomeWatch implements Disposable {
  readonly #parts: HomeWatchParts
  readonly #folder: FSWatcher | undefined
  #timer: Timer | undefined
  /** True if the next check comes soon. */
  #isChanged = false
  #hasFailed = false
  #isDisposed = false

  constructor(parts: HomeWatchParts) {
    this.#parts = parts
    if (parts.home.store.share === undefined) return
    this.#folder = parts.path === undefined ? undefined : this.#watch(parts.path)
    this.#plan()
  }

  /** Checks now. Calls at the socket may still ask for that while the agent closes. */
  refresh(): void {
    if (this.#isDisposed) return
    const { home, access, memory, logger, learn } = this.#parts
    try {
      // Agents that were shut out are handled first, so that the end of their trust is expected.
      access.refresh()
      home.trust.refresh()
      for (const peer of memory.refresh()) learn(peer)
      this.#hasFailed = false
    } catch (error) {
      if (!this.#hasFailed) logger.log('warn', 'home-not-read', { reason: describeError(error) })
      this.#hasFailed = true
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#timer?.cancel()
    this.#folder?.close()
  }

  /** Undefined if the system does not report changes, or has no more watches available. */
  #watch(path: string): FSWatcher | undefined {
    if (process.platform !== 'linux') return undefined
    try {
      const folder = watch(path, { persistent: false }, () => this.#changed())
      // The folder no longer exists. The next check reports that with a better message.
      folder.on('error', () => {})
      return folder
    } catch {
      return undefined
    }
  }

  #changed(): void {
    if (this.#isChanged) return
    this.#isChanged = true
    this.#timer?.cancel()
    this.#plan(changeMs)
  }

  #plan(waitMs: number = this.#folder === undefined ? homeLookMs : watchedCheckMs): void {
    this.#timer = this.#parts.clock.setTimer(waitMs, () => {
      this.#isChanged = false
      this.refresh()
      this.#plan()
    })
  }
}
