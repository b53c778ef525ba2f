// How a page enters a swarm: with a token that an agent with a WebSocket address has issued, or
// with a link that carries the token behind its `#`.

import type { Clock, Store } from '@myelin/base'
import { checkOptions, is, rolesRule } from '@myelin/base/options'
import type { Fabric } from '@myelin/fabric'
import { type AgentId, decodeJoinToken, issuerEntry, type TrustStore } from '@myelin/identity'
import type { StreamTransport } from '@myelin/transport'
import { BrowserError } from './errors.ts'
import { rememberPeer } from './home/joined-peers.ts'

export interface JoinOptions {
  /** What the issuer may do here. By default it is a `peer`, or the counterpart of the role in the token. */
  readonly roles?: readonly string[]
  readonly signal?: AbortSignal | undefined
}

export interface JoiningParts {
  readonly fabric: Fabric
  readonly trust: TrustStore
  readonly store: Store
  readonly clock: Clock
  readonly transport: StreamTransport
  readonly listenAdvice: string
}

/** Throws `BROWSER_JOIN` for a token that cannot be used. If joining fails, the issuer has the trust that it had before. */
export async function join(
  { fabric, trust, store, clock, transport, listenAdvice }: JoiningParts,
  text: string,
  options: JoinOptions = {},
): Promise<AgentId> {
  checkOptions('join', options, { roles: rolesRule, signal: is.signal })
  const { roles, signal } = options
  const decoded = decodeJoinToken(tokenOf(text))
  if (!decoded.ok) throw unusable(`it cannot be read (${decoded.fault}); copy it whole`)
  const { issuer, staticKey, expiresMs, secret } = decoded.value
  if (clock.wallMs() >= expiresMs) throw unusable('it has expired; ask for a new one')
  const addresses = decoded.value.addresses.filter((address) => transport.handles(address))
  if (addresses.length === 0) throw unusable(`its agent has no address for ${listenAdvice}`)
  const before = trust.get(issuer)
  const entry = issuerEntry(before, decoded.value, { named: roles, nowMs: clock.wallMs() })
  // Also an entry that stays is written: that ends an open session, so the token is shown and spent.
  await trust.add(entry)
  fabric.learn({ agent: issuer, addresses, staticKey })
  try {
    await fabric.connect(issuer, { token: secret, signal })
  } catch (error) {
    if (before === undefined) await trust.lapse(issuer)
    else await trust.add(before)
    throw error
  }
  await rememberPeer(store, { agent: issuer, addresses, staticKey })
  await fabric.whenReady(issuer, signal)
  return issuer
}

function tokenOf(text: string): string {
  return text.slice(text.lastIndexOf('#') + 1).trim()
}

function unusable(reason: string): BrowserError {
  return new BrowserError('BROWSER_JOIN', `the join token cannot be used: ${reason}`, {
    kind: 'usage',
  })
}
