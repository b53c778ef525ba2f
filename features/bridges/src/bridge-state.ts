// What is wrong with a bridge: as lines of health, and in the log once for each change.

import { type Clock, type Logger, redactUrls } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { errorCharactersMax, lossLoggedMs, lossShownMs } from './limits.ts'

interface Loss {
  count: number
  says: string
  mend: string
  atMs: number
  loggedMs: number
}

export class BridgeState {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #lines = new Map<string, HealthLine>()
  readonly #losses = new Map<string, Loss>()

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Sets a state that lasts, and logs `event` if it is news. A first state that is `ok` is none. */
  set(key: string, event: string, line: HealthLine): void {
    const says = plainText(line.says)
    const before = this.#lines.get(key)
    this.#lines.set(key, { ...line, says })
    if (before?.says === says || (line.state === 'ok' && (before?.state ?? 'ok') === 'ok')) return
    // Good news is a warning too, so that it reaches every log that has the bad news.
    this.#logger.log('warn', event, line.state === 'ok' ? { says } : { error: says })
  }

  clear(key: string): void {
    this.#lines.delete(key)
  }

  /** Counts a message that was lost or refused, or a time in which some may have been. */
  lose(check: string, event: string, what: string, mend: string): void {
    const says = plainText(what)
    const atMs = this.#clock.monotonicMs()
    const before = this.#losses.get(check)
    const isNews = before?.says !== says || atMs - before.loggedMs >= lossLoggedMs
    const count = (before?.count ?? 0) + 1
    this.#losses.set(check, { count, says, mend, atMs, loggedMs: isNews ? atMs : before.loggedMs })
    if (isNews) this.#logger.log('warn', event, { error: says, count })
  }

  health(): HealthLine[] {
    const losses = [...this.#losses].map(([check, { count, says, mend, atMs }]): HealthLine => {
      const line = { check, figures: { [check.replaceAll('-', '_')]: count } }
      const text = `${says} (${count === 1 ? 'once' : `the last of ${count}`} since the start)`
      return this.#clock.monotonicMs() - atMs < lossShownMs
        ? { ...line, state: 'warning', says: text, mend }
        : { ...line, state: 'ok', says: `earlier, ${text}` }
    })
    return [...this.#lines.values(), ...losses]
  }
}

/** Brokers end a connection on which they get control characters in a text (MQTT 5.0 §1.5.4). */
export function plainText(text: string): string {
  return redactUrls(text)
    .slice(0, errorCharactersMax)
    .replace(/[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]+/gu, ' ')
}
