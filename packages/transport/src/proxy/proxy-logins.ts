// Keeps a wrong proxy login from locking its account. A login that a proxy has refused (RFC 9110
// §15.5.8) is not sent again for a long time, and one that it has not accepted lately is sent by one
// attempt at a time. Another user or password is another login, and is tried at once.
//
// Some proxies also answer 407 to a right login that may not reach a destination. So the first refusal of
// a login that has worked pauses only its destination, and the next spares those that it has reached.

import { hash } from 'node:crypto'
import { addAbortListener } from 'node:events'
import { type Clock, describeError, RecentMap } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { abortedError, attemptError, type TransportError } from '../errors.ts'
import * as limits from './limits.ts'
import type { ProxyServer } from './proxy-choice.ts'

/** The status of a proxy's answer, and its field Proxy-Authenticate. */
export interface ProxyAnswer {
  readonly status: number
  readonly challenge: string | undefined
}

/** The permission to send one request to a proxy. */
export interface LoginAttempt {
  readonly headers: Readonly<Record<string, string>>
  /** Whether other attempts wait for the answer to this one. */
  readonly isTrial: boolean
  /** Call it with the answer, or without one if none will come. For status 407, it returns what to do. */
  end(answer?: ProxyAnswer): string | undefined
}

export interface LoginRequest {
  /** The attempt, for error messages. */
  readonly what: string
  /** As `HOST:PORT`. */
  readonly destination: string
  readonly signal: AbortSignal
}

interface LoginState {
  readonly reached: RecentMap<string, true>
  /** The end of the pause for each destination that has one of its own. */
  readonly barred: RecentMap<string, number>
  /** Whether the proxy has refused it since it last accepted it. */
  isDoubted: boolean
  acceptedUntilMs: number
  pausedUntilMs: number
  refusals: number
  reason: string
  /** Resolves when the trial in flight has ended. */
  trial: Promise<void> | undefined
}

const otherScheme =
  'the proxy wants a login other than Basic, such as NTLM or Kerberos; use a local proxy that logs in for you'
const wrongLogin = 'the proxy refuses the login; check the user and the password'
const barredDestination =
  'the proxy refuses the login for this destination; check the password, or ask its operator'
const noLogin =
  'the proxy wants a login; add one to the variable, or set proxy.user and proxy.passwordFile'

export class ProxyLogins {
  readonly #clock: Clock
  readonly #states = new RecentMap<string, LoginState>(limits.loginsMax)

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Waits for a trial in flight. Throws `TRANSPORT_PROXY` during a pause, and `TRANSPORT_ABORTED`. */
  async begin(
    server: ProxyServer,
    { what, destination, signal }: LoginRequest,
  ): Promise<LoginAttempt> {
    for (;;) {
      if (signal.aborted) throw abortedError(what, signal.reason)
      const login = loginOf(server, what)
      if (login === undefined) return withoutLogin
      const state = this.#states.take(hash('sha256', `${server.name} ${login}`), newState)
      const pause = this.#pauseFor(state, destination)
      if (pause !== undefined) throw proxyError(what, pause)
      const attempt = (endTrial?: () => void): LoginAttempt => ({
        headers: { 'Proxy-Authorization': login },
        isTrial: endTrial !== undefined,
        end: (answer) => {
          endTrial?.()
          return answer && this.#note(state, destination, answer)
        },
      })
      if (this.#clock.monotonicMs() < state.acceptedUntilMs) return attempt()
      if (state.trial === undefined) return attempt(this.#beginTrial(state))
      const { promise: aborted, resolve } = Promise.withResolvers<unknown>()
      using _ = addAbortListener(signal, resolve)
      await Promise.race([state.trial, aborted])
    }
  }

  /** The time until the longest pause ends, in ms. A new process would know nothing of it. */
  get pauseLeftMs(): number {
    const ends = [...this.#states.values()].map((state) => state.pausedUntilMs)
    return Math.max(0, Math.max(...ends) - this.#clock.monotonicMs())
  }

  /** Returns the function that ends it. A proxy that is silent this long is dialling, and not refusing. */
  #beginTrial(state: LoginState): () => void {
    const { promise, resolve } = Promise.withResolvers<void>()
    const end = (): void => {
      timer.cancel()
      if (state.trial === promise) state.trial = undefined
      resolve()
    }
    const timer = this.#clock.setTimer(limits.loginTrialMs, end)
    state.trial = promise
    return end
  }

  #note(state: LoginState, destination: string, answer: ProxyAnswer): string | undefined {
    const nowMs = this.#clock.monotonicMs()
    if (answer.status !== 407) {
      // A proxy may refuse a destination before it looks at the login.
      if (answer.status >= 400 && answer.status < 500) return undefined
      const acceptedUntilMs = nowMs + limits.loginAcceptedMs
      Object.assign(state, { acceptedUntilMs, refusals: 0 })
      // A proxy that fails may not have looked at the login either, so only a success ends a pause.
      if (answer.status >= 500) return undefined
      Object.assign(state, { pausedUntilMs: 0, isDoubted: false })
      state.reached.set(destination, true)
      return undefined
    }
    if (state.reached.get(destination)) state.reached.clear()
    if (state.reached.size > 0) state.barred.set(destination, nowMs + limits.loginPauseMsMin)
    if ((state.reached.size === 0 || state.isDoubted) && nowMs >= state.pausedUntilMs) {
      const pauseMs = limits.loginPauseMsMin * 2 ** state.refusals
      state.pausedUntilMs = nowMs + Math.min(pauseMs, limits.loginPauseMsMax)
      state.refusals += 1
    }
    Object.assign(state, { acceptedUntilMs: 0, isDoubted: true })
    state.reason = offersBasic(answer) ? wrongLogin : otherScheme
    return this.#pauseFor(state, destination)
  }

  /** Undefined if the login may be sent for this destination. */
  #pauseFor(state: LoginState, destination: string): string | undefined {
    const nowMs = this.#clock.monotonicMs()
    const isPaused = nowMs < state.pausedUntilMs && !state.reached.get(destination)
    const leftMs = (isPaused ? state.pausedUntilMs : (state.barred.get(destination) ?? 0)) - nowMs
    if (leftMs <= 0) return undefined
    const reason = isPaused ? state.reason : barredDestination
    return `${reason} (HTTP 407); to keep the account from being locked, this login is not sent again for ${Math.ceil(leftMs / 60_000)} min`
  }
}

/** Sessions and HTTP requests of all agents in this thread share it. */
export const proxyLogins: ProxyLogins = new ProxyLogins(systemClock)

export function proxyError(what: string, reason: string): TransportError {
  return attemptError('TRANSPORT_PROXY', what, reason, { kind: 'recoverable' })
}

const withoutLogin: LoginAttempt = {
  headers: {},
  isTrial: false,
  end: (answer) =>
    answer?.status === 407
      ? `${offersBasic(answer) ? noLogin : otherScheme} (HTTP 407)`
      : undefined,
}

function loginOf({ authorization }: ProxyServer, what: string): string | undefined {
  try {
    return authorization?.()
  } catch (error) {
    throw proxyError(what, describeError(error))
  }
}

function newState(): LoginState {
  return {
    reached: new RecentMap(limits.destinationsMax),
    barred: new RecentMap(limits.destinationsMax),
    isDoubted: false,
    acceptedUntilMs: 0,
    pausedUntilMs: 0,
    refusals: 0,
    reason: '',
    trial: undefined,
  }
}

function offersBasic({ challenge = 'basic' }: ProxyAnswer): boolean {
  return /\bbasic\b/i.test(challenge)
}
