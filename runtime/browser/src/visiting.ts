// How a page enters as the logged-in user of its site. The site gives a token for each connection, and the
// page shows a later one before that has expired. Neither side stores anything.

import { type Clock, hasReason, sleep } from '@myelin/base'
import { type AgentId, issuerEntry, type JoinToken } from '@myelin/identity'
import { BrowserError } from './errors.ts'
import { type JoiningParts, readToken, unusable } from './joining.ts'
import type { OwnRecord } from './own-record.ts'
import type { PageClock } from './page-clock.ts'

/** A URL that answers a POST with the text of `invite({ user })`, or a function that fetches that. */
export type Login = string | URL | ((signal: AbortSignal) => Promise<Response>)

type SecretSource = (signal: AbortSignal) => Promise<Uint8Array>

export interface VisitingParts extends JoiningParts {
  readonly clock: PageClock
  readonly record: Pick<OwnRecord, 'renew'>
  /** How each tab that visits a site gets the secret of another token, by the site's agent. */
  readonly logins: Map<AgentId, Set<SecretSource>>
}

/** A visit is renewed after half of its time, but within these bounds, in ms. */
const renewalMs = { min: 1000, max: 300_000 } as const
/** How long a site may take to give a token, in ms. */
const loginMs = 15_000

/** Resolves with the site's agent when it has a session. It renews the visit until `closing` aborts. */
export async function visit(
  parts: VisitingParts,
  login: Login,
  closing: AbortSignal,
): Promise<AgentId> {
  const { fabric, trust, judge, clock } = parts
  const first = await fetchToken(parts, login, closing)
  const { issuer } = first
  let { expiresMs } = first
  const secretOf = (token: JoinToken): Uint8Array => {
    if (token.issuer !== issuer) throw unusable('the site has another agent now; reload the page')
    fabric.learn({ agent: issuer, addresses: token.addresses, staticKey: token.staticKey })
    expiresMs = token.expiresMs
    return token.secret
  }
  const nextSecret = async (signal: AbortSignal): Promise<Uint8Array> =>
    secretOf(await fetchToken(parts, login, signal))
  const renew = async (): Promise<never> => {
    for (;;) {
      await sleep(clock, renewalMs.min, closing)
      const waitMs = Math.min((expiresMs - clock.wallMs()) / 2, renewalMs.max) - renewalMs.min
      await sleepUntilFocus(clock, Math.max(waitMs, 0), closing)
      if (!fabric.isConnected(issuer) || latestLogin(parts, issuer) !== nextSecret) continue
      try {
        await fabric.showAccessToken(issuer, await nextSecret(closing))
      } catch (error) {
        // After any other error, the next round or the next connection asks again.
        if (hasReason(error, 'logged_out')) await fabric.disconnect(issuer)
      }
    }
  }
  if (trust.get(issuer) === undefined)
    judge.unstored.set(issuer, issuerEntry(undefined, first, { named: undefined, nowMs: 0 }))
  const secret = secretOf(first)
  const connect = async (): Promise<void> => {
    closing.throwIfAborted()
    await fabric.disconnect(issuer)
    await fabric.connect(issuer, { token: secret, signal: closing })
  }
  // Each tab visits when it loads, which must not end the calls of the others.
  const isVisited = parts.logins.has(issuer) && fabric.isConnected(issuer)
  const showing = isVisited
    ? fabric.showAccessToken(issuer, secret, { signal: closing })
    : undefined
  await (showing?.catch(connect) ?? connect())
  addLogin(parts, issuer, nextSecret, closing)
  renew().catch(() => {})
  await fabric.whenReady(issuer, closing)
  return issuer
}

/** A user who comes back to a page may have logged out, or in as another, in a different tab. */
async function sleepUntilFocus(clock: Clock, waitMs: number, closing: AbortSignal): Promise<void> {
  const focused = new AbortController()
  const wake = (): void => focused.abort()
  globalThis.addEventListener?.('focus', wake)
  await sleep(clock, waitMs, AbortSignal.any([closing, focused.signal])).catch(() => {})
  globalThis.removeEventListener?.('focus', wake)
  closing.throwIfAborted()
}

export async function callLogin(login: Login, signal: AbortSignal): Promise<Response> {
  return await (typeof login === 'function'
    ? login(signal)
    : fetch(login, { method: 'POST', signal }))
}

/** A renewal and a new connection use the login of the latest visit that lasts. */
function addLogin(
  parts: VisitingParts,
  site: AgentId,
  source: SecretSource,
  closing: AbortSignal,
): void {
  const { fabric, logins } = parts
  closing.throwIfAborted()
  const sources = (logins.get(site) ?? new Set<SecretSource>()).add(source)
  logins.set(site, sources)
  closing.addEventListener('abort', () => sources.delete(source))
  fabric.dialWithTokens(site, async (signal) => await latestLogin(parts, site)?.(signal))
}

function latestLogin({ logins }: VisitingParts, site: AgentId): SecretSource | undefined {
  return [...(logins.get(site) ?? [])].at(-1)
}

async function fetchToken(
  parts: VisitingParts,
  login: Login,
  given: AbortSignal,
): Promise<JoinToken> {
  const signal = AbortSignal.any([given, AbortSignal.timeout(loginMs)])
  const response = await callLogin(login, signal)
  if (!response.ok) {
    const isLoggedOut = [401, 403].includes(response.status)
    const message = `the site has answered ${response.status} instead of a token${isLoggedOut ? '; log in' : ''}`
    const details = isLoggedOut
      ? ({ kind: 'usage', reason: 'logged_out' } as const)
      : ({ kind: 'recoverable' } as const)
    throw new BrowserError('BROWSER_JOIN', message, details)
  }
  if (parts.clock.follow(response.headers.get('date'))) await parts.record.renew()
  return readToken(parts, await response.text())
}
