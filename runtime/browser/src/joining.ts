// How a page enters a swarm: with a token that an agent with a WebSocket address has issued, or
// with a link that carries the token behind its `#`.

import type { Clock, Store } from '@myelin/base'
import { checkOptions, is, rolesRule } from '@myelin/base/options'
import type { Fabric } from '@myelin/fabric'
import {
  type AgentId,
  decodeJoinToken,
  issuerEntry,
  type JoinToken,
  type TrustEntry,
  type TrustStore,
} from '@myelin/identity'
import type { StreamTransport } from '@myelin/transport'
import type { PeerAuthorizer } from './admission.ts'
import { BrowserError } from './errors.ts'
import { hasJoinedBy, rememberPeer } from './home/joined-peers.ts'

export interface JoinOptions {
  /** What the issuer may do here. By default it is a `peer`, or the counterpart of the role in the token. */
  readonly roles?: readonly string[]
  readonly signal?: AbortSignal | undefined
}

export interface JoiningParts {
  readonly fabric: Fabric
  readonly trust: TrustStore
  readonly judge: Pick<PeerAuthorizer, 'unstored'>
  readonly store: Store
  readonly clock: Clock
  readonly transport: StreamTransport
  readonly listenAdvice: string
}

/**
 * Throws `BROWSER_JOIN` for a token that cannot be used. The trust is stored last, so a page that ends
 * meanwhile has joined or not. A token that has served this agent before serves it again, also when it has expired.
 */
export async function join(
  parts: JoiningParts,
  text: string,
  options: JoinOptions = {},
): Promise<AgentId> {
  checkOptions('join', options, { roles: rolesRule, signal: is.signal })
  const { fabric, trust, judge, store, clock } = parts
  const { roles, signal } = options
  const token = readToken(parts, text)
  const { issuer, staticKey, addresses } = token
  const before = trust.get(issuer)
  if (before === undefined && clock.wallMs() >= token.expiresMs)
    throw unusable('it has expired; ask for a new one')
  const entry = issuerEntry(before, token, { named: roles, nowMs: clock.wallMs() })
  // Each tab joins when it loads, which must not end the calls of the others.
  const isSame = before !== undefined && textOf(entry) === textOf(before)
  if (isSame && (await hasJoinedBy(store, token)) && fabric.isConnected(issuer)) return issuer
  judge.unstored.set(issuer, entry)
  try {
    // Only a new session shows the token, and has the new roles.
    await fabric.disconnect(issuer)
    fabric.learn({ agent: issuer, addresses, staticKey })
    const { name } = await fabric.connect(issuer, { token: token.secret, signal })
    await rememberPeer(store, { agent: issuer, addresses, staticKey, name }, token.secret)
    if (entry !== before) await trust.add(entry)
  } catch (error) {
    void fabric.disconnect(issuer).catch(() => {})
    throw error
  } finally {
    if (judge.unstored.get(issuer) === entry) judge.unstored.delete(issuer)
  }
  await fabric.whenReady(issuer, signal)
  return issuer
}

/** The result has only the addresses that this agent can call. */
export function readToken({ transport, listenAdvice }: JoiningParts, text: string): JoinToken {
  const decoded = decodeJoinToken(text.slice(text.lastIndexOf('#') + 1).trim())
  if (!decoded.ok) throw unusable(`it cannot be read (${decoded.fault}); copy it whole`)
  const addresses = decoded.value.addresses.filter((address) => transport.handles(address))
  if (addresses.length === 0) throw unusable(`its agent has no address for ${listenAdvice}`)
  return { ...decoded.value, secret: decoded.value.secret, addresses }
}

export function unusable(reason: string): BrowserError {
  return new BrowserError('BROWSER_JOIN', `the join token cannot be used: ${reason}`, {
    kind: 'usage',
  })
}

function textOf(entry: TrustEntry): string {
  return JSON.stringify(entry, Object.keys(entry).sort())
}
