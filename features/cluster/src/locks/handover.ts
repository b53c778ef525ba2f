// Hands replicated state, such as vaults, from one holder of a lock to the next.
//
//   taking     The holder catches up with the versions that earlier holders have recorded. If one has
//              not released the lock, it syncs with the reachable agents instead.
//   holding    The first change of a state marks the lock as open there. If the holder has not caught
//              up, its changes fail until it has.
//   releasing  The holder records the versions of what it has changed, and then unlocks.

import { describeError, type Logger } from '@myelin/base'
import type { StateCopy } from '@myelin/feature'
import type { CatchUp } from '../cluster-options.ts'
import {
  type HandoverRecord,
  holdsFor,
  markOf,
  withOpenLock,
  withRelease,
} from './handover-record.ts'
import type { HandoverRecords } from './handover-records.ts'

export interface HandoverParts {
  readonly id: string
  readonly logger: Logger
  readonly records: HandoverRecords
  copies(): Promise<readonly StateCopy[]>
}

export class Handover implements Disposable {
  readonly #parts: HandoverParts
  readonly #key: string
  readonly #lock: string
  readonly #isWaiving: boolean
  readonly #guards = new DisposableStack()
  /** The ids of the copies that were there when the lock was taken. Undefined until its caller has it. */
  #known: ReadonlySet<string> | undefined
  /** The ids of those whose versions have to be recorded. */
  readonly #changed = new Set<string>()

  constructor(parts: HandoverParts, key: string, catchUp: Exclude<CatchUp, 'none'>) {
    this.#parts = parts
    this.#key = key
    this.#lock = markOf(key)
    this.#isWaiving = catchUp === 'best-effort'
  }

  /** Call this when the cluster has given the lock. `signal` ends the wait, and is left to the caller. */
  async take(signal: AbortSignal): Promise<void> {
    const copies = await this.#parts.copies()
    await Promise.all(copies.map((copy) => this.#takeCopy(copy, signal)))
    if (!signal.aborted) this.#known = new Set(copies.map(({ id }) => id))
  }

  /** Resolves with the copies whose versions are recorded, or could not be. Never rejects. */
  async release(): Promise<readonly StateCopy[]> {
    const { id: agent, copies } = this.#parts
    const known = this.#known
    const all = known === undefined ? [] : await copies()
    this[Symbol.dispose]()
    // One that was created or joined under the lock was not watched.
    const changed = all.filter(({ id }) => this.#changed.has(id) || !known?.has(id))
    const record = async (copy: StateCopy) => {
      const own = { lock: this.#lock, agent, isWaiving: this.#isWaiving, has: copy.has }
      const change = (old: HandoverRecord) => withRelease(old, { ...own, version: copy.version() })
      await this.#parts.records.change(copy, change)
    }
    await Promise.all(changed.map((copy) => record(copy).catch((error) => this.#warn(error))))
    return changed
  }

  [Symbol.dispose](): void {
    this.#guards.dispose()
  }

  async #takeCopy(copy: StateCopy, signal: AbortSignal): Promise<void> {
    const { records, logger } = this.#parts
    const record = await records.read(copy.id)
    const agent = await this.#catchUp(copy, record, signal)
    if (signal.aborted || this.#guards.disposed) return
    const missing = agent === undefined ? undefined : { lock: this.#key, agent }
    if (missing) logger.log('warn', 'lock-state-missing', { ...missing, state: copy.id })
    let [isOpen, hasRefused] = [false, false]
    const check = () => {
      // The first change fails even if the missing ones have arrived, because it may rest on old values.
      if (missing && !this.#isWaiving && (!hasRefused || this.#lacked(copy, record).length > 0)) {
        hasRefused = true
        throw copy.behindError(missing)
      }
      if (isOpen) return
      isOpen = true
      this.#changed.add(copy.id)
      records.change(copy, (old) => withOpenLock(old, this.#lock)).catch((e) => this.#warn(e))
    }
    this.#guards.use(copy.guardWrites(check))
  }

  /** Resolves with an agent whose changes the copy still lacks. */
  async #catchUp(copy: StateCopy, record: HandoverRecord, signal: AbortSignal) {
    const lacked = () => this.#lacked(copy, record)
    const [hasSynced] = await Promise.all([
      record.open.includes(this.#lock) && copy.catchUp(undefined, signal),
      ...lacked().map(({ version }) => copy.catchUp(version, signal)),
    ])
    const [missing] = lacked()
    // This agent takes over from the one that has crashed, so that later holders need no sync.
    if (hasSynced && missing === undefined) this.#changed.add(copy.id)
    return missing?.agent
  }

  #lacked(copy: StateCopy, { rows }: HandoverRecord): HandoverRecord['rows'] {
    return rows.filter((row) => holdsFor(row, this.#lock) && !copy.has(row.version))
  }

  #warn(error: unknown): void {
    const fields = { lock: this.#key, reason: describeError(error) }
    this.#parts.logger.log('warn', 'lock-state-not-recorded', fields)
  }
}
