// How a page enters as the logged-in user of its site. The site gives a token for each connection, and the
// page shows a later one before that has expired. Neither side stores anything.

import { sleep } from '@myelin/base'
import { type AgentId, issuerEntry, type JoinToken } from '@myelin/identity'
import { BrowserError } from './errors.ts'
import { type JoiningParts, readToken, unusable } from './joining.ts'
import type { OwnRecord } from './own-record.ts'
import type { PageClock } from './page-clock.ts'

/** A URL that answers a POST with the text of `invite({ user })`, or a function that fetches that. */
export type Login = string | URL | ((signal: AbortSignal) => Promise<Response>)

export interface VisitingParts extends JoiningParts {
  readonly clock: PageClock
  readonly record: Pick<OwnRecord, 'renew'>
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
      const waitMs = Math.max((expiresMs - clock.wallMs()) / 2, renewalMs.min)
      await sleep(clock, Math.min(waitMs, renewalMs.max), closing)
      // If this fails until the visit ends, the next connection asks for a token, and reports why there is none.
      if (fabric.isConnected(issuer))
        await nextSecret(closing)
          .then((secret) => fabric.showAccessToken(issuer, secret))
          .catch(() => {})
    }
  }
  if (trust.get(issuer) === undefined)
    judge.unstored.set(issuer, issuerEntry(undefined, first, { named: undefined, nowMs: 0 }))
  await fabric.disconnect(issuer)
  await fabric.connect(issuer, { token: secretOf(first), signal: closing })
  fabric.dialWithTokens(issuer, nextSecret)
  renew().catch(() => {})
  await fabric.whenReady(issuer, closing)
  return issuer
}

async function fetchToken(
  parts: VisitingParts,
  login: Login,
  given: AbortSignal,
): Promise<JoinToken> {
  const signal = AbortSignal.any([given, AbortSignal.timeout(loginMs)])
  const response = await (typeof login === 'function'
    ? login(signal)
    : fetch(login, { method: 'POST', signal }))
  if (!response.ok) {
    const message = `the site has answered ${response.status} instead of a token; is the user logged in?`
    throw new BrowserError('BROWSER_JOIN', message, { kind: 'usage' })
  }
  if (parts.clock.follow(response.headers.get('date'))) await parts.record.renew()
  return readToken(parts, await response.text())
}
