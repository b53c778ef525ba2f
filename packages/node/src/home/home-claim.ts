// Detects a second process that runs the agent of a home. Peers take the two for one agent, so each
// process gets only some of the messages. Both continue, because a program may do this on purpose:
// each store that allows only one writer has a lock of its own.

import { join, resolve } from 'node:path'
import type { Logger } from '@myelin/base'
import { isLocked, lockDatabase, tryLock } from '@myelin/storage'
import { homeDatabaseName } from './home-database.ts'

/**
 * The first process holds one lock, and the next holds another, by which the first learns of it. They
 * are held until disposed or until the process ends. On a read-only disk there are none.
 */
export class HomeClaim implements Disposable {
  readonly #firstPath: string
  readonly #secondPath: string
  #first: Disposable | undefined
  #second: Disposable | undefined
  #isDisposed = false

  constructor(home: string, logger: Logger | undefined) {
    const folder = resolve(home)
    this.#firstPath = join(folder, homeDatabaseName)
    this.#secondPath = join(folder, 'second-process')
    if (this.#isHeldByOther()) warn(folder, logger)
  }

  /** Whether another process runs this agent at the moment. */
  isShared(): boolean {
    if (this.#isDisposed) return false
    return this.#isHeldByOther() || isLocked(this.#secondPath)
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#second?.[Symbol.dispose]()
    this.#first?.[Symbol.dispose]()
  }

  /** Takes the first lock if it is free, as it is when its holder has ended. */
  #isHeldByOther(): boolean {
    if (this.#first !== undefined) return false
    const { lock, isBusy } = tryLock(this.#firstPath, { take: lockDatabase })
    this.#first = lock
    if (isBusy) this.#second ??= tryLock(this.#secondPath).lock
    else {
      this.#second?.[Symbol.dispose]()
      this.#second = undefined
    }
    return isBusy
  }
}

/** A program without a logger gets a warning on the standard error, once, as for other misuse of a library. */
function warn(home: string, logger: Logger | undefined): void {
  const reason =
    'another process is running the agent of this home, and peers cannot tell the two apart'
  const mend =
    'stop one of them, give each a home of its own, or call the running one with connectControl(home)'
  if (logger !== undefined) logger.log('warn', 'home-in-use', { home, reason, mend })
  else
    process.emitWarning(`${home}: ${reason}; ${mend}`, {
      type: 'MyelinWarning',
      code: 'HOME_IN_USE',
    })
}
