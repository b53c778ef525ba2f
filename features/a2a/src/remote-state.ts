// Whether an A2A agent elsewhere takes calls: as a line of health, and in the log once for each change.

import { describeError, isError, type Logger, redactUrls } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'

export interface RemoteTrouble {
  readonly says: string
  readonly mend: string
  /** Nothing answers at its address, so any answer ends this trouble. */
  readonly isAway: boolean
}

const awayMend = 'check that it runs, and that the forwarding machine reaches and trusts it'

export class RemoteState {
  /** The rest of an address can have a secret. */
  readonly #origin: string
  readonly #logger: Logger
  #trouble: RemoteTrouble | undefined

  constructor(origin: string, logger: Logger) {
    this.#origin = origin
    this.#logger = logger
  }

  /** `fetch` names the reason only in the cause of its error. */
  ofError(error: unknown): RemoteTrouble {
    let cause = (isError(error) && error.cause) || error
    if (cause instanceof AggregateError) cause = cause.errors[0]
    const reason = redactUrls(describeError(cause)).trim().slice(0, 200)
    return { says: `${this.#origin} cannot be reached (${reason})`, mend: awayMend, isAway: true }
  }

  /** An error of A2A about one message or task is no trouble. */
  ofAnswer({ ok, status, headers }: Response, text: string): RemoteTrouble | undefined {
    if (ok) return undefined
    const says = `${this.#origin} answers with the HTTP status ${status}`
    if (status >= 502 && status <= 504) return { says, mend: awayMend, isAway: true }
    if (status === 401 || status === 403)
      return { says, mend: 'start the forwarder with a valid token in A2A_TOKEN', isAway: false }
    const isGone = status === 404 && !text.includes('TASK_NOT_FOUND')
    if (!isGone && headers.get('content-type')?.includes('json')) return undefined
    return { says, mend: 'check the address of the A2A agent, and its log', isAway: false }
  }

  /** Takes the outcome of a call. */
  set(trouble: RemoteTrouble | undefined): void {
    const isNews = trouble?.says !== this.#trouble?.says
    this.#trouble = trouble
    if (!isNews) return
    // Good news is a warning too, so that it reaches every log that has the bad news.
    if (trouble === undefined) this.#logger.log('warn', 'a2a-remote-back', { url: this.#origin })
    else this.#logger.log('warn', 'a2a-remote-failed', { error: trouble.says, mend: trouble.mend })
  }

  /** Takes the outcome of a look at the card, which tells only whether the agent is there. */
  setPresence(trouble: RemoteTrouble | undefined): void {
    if (trouble?.isAway) this.set(trouble)
    else if (this.#trouble?.isAway) this.set(undefined)
  }

  health(): HealthLine {
    const check = 'forward'
    if (this.#trouble === undefined)
      return { check, state: 'ok', says: `the A2A agent at ${this.#origin} answers` }
    const { says, mend } = this.#trouble
    return { check, state: 'fault', says: `the A2A agent at ${says}`, mend }
  }
}
