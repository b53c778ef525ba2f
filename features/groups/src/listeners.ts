// The listeners of a program. What one of them throws is logged, and does not interrupt the work
// that has caused the event.

import type { Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'

export class Listeners<Event> {
  readonly #logger: Logger
  readonly #listeners = new Set<(event: Event) => void>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  watch(listener: (event: Event) => void): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  tell(event: Event): void {
    for (const listener of this.#listeners) shielded(this.#logger, () => listener(event))
  }
}

export function shielded(logger: Logger, call: () => void): void {
  try {
    call()
  } catch (error) {
    logger.log('warn', 'group-listener-failed', exceptionFields(error))
  }
}
