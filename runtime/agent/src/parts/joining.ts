// How an agent enters a swarm: with a token that one of its members has issued.

import { isDeepStrictEqual } from 'node:util'
import type { AgentAccess, Visitors } from '@myelin/admission'
import { unknownRole } from '@myelin/admission'
import { type Clock, MyelinError, type Random, utf8Encode } from '@myelin/base'
import { is, optionCheck, rolesRule } from '@myelin/base/options'
import type { Fabric } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import { blockOf } from '@myelin/guard'
import type { Home, PeerMemory } from '@myelin/home'
import { noteJoin } from '@myelin/home'
import {
  type AgentId,
  decodeJoinToken,
  encodeJoinToken,
  issuerEntry,
  type JoinTokenFault,
  newJoinSecret,
  peerRole,
  type TrustEntry,
} from '@myelin/identity'
import { splitPeer } from '@myelin/transport'
import { withUrlPath } from '@myelin/transport/url-path'

export interface JoinTokenOptions {
  /**
   * The id of a user who has logged in to your site. The holder is then trusted only until the token expires, and nothing
   * is stored (docs/guides/web-pages.md#visitors).
   */
  readonly user?: string | undefined
  /** What the joining agent may do. By default it is a `peer`: messages, streams, mail and its own jobs. With `user`, it is a `visitor`. */
  readonly roles?: readonly string[]
  /** One day by default, and 15 minutes with `user`. */
  readonly lifetimeMs?: number | undefined
  /** Where the joining agent finds this one, instead of the addresses on which it listens. */
  readonly addresses?: readonly string[] | undefined
  /** Introduces all agents that joined with such tokens to each other. By default they know only the issuer. */
  readonly isSwarm?: boolean | undefined
}

export interface JoinOptions {
  /**
   * What the issuer, and the agents that it introduces, may do here. By default each is a `peer`.
   * The issuer of a token for `worker` is a `dispatcher`, and that of one for `subscriber` a `publisher`.
   */
  readonly roles?: readonly string[] | undefined
  readonly signal?: AbortSignal | undefined
  /** A daemon calls the issuer only when it has something for it. @internal */
  readonly isTemporary?: boolean | undefined
}

export interface JoiningParts {
  readonly fabric: Fabric
  readonly home: Home
  readonly configuration: {
    readonly announce: readonly string[]
    readonly websocket: { readonly path: string }
  }
  readonly memory: Pick<PeerMemory, 'remember'>
  readonly access: Pick<AgentAccess, 'guard' | 'refresh' | 'trustByToken'> & {
    readonly visitors: Visitors
  }
  readonly clock: Clock
  readonly random: Random
}

const checkOptions = optionCheck(
  (message) => new NodeError('NODE_JOIN', message, { kind: 'usage' }),
)

const sessionEnds = /^SESSION_(?:CLOSED|GOING_AWAY|NOT_TRUSTED)$/
/** Each side may end a session for its new roles. */
const presentationsMax = 3

const visitMsDefault = 15 * 60_000
/** One line that fits the label of a job. */
const userPattern = /^[^\p{Cc}\p{Cs}]+$/u
const userBytesMax = 256

const tokenHints: Readonly<Record<JoinTokenFault, string>> = {
  token_text: 'copy it whole, from "myelin-join-" on',
  token_checksum: 'a letter is missing or changed: copy it whole',
  token_version: 'it is of a newer version: update this one',
  token_malformed: 'ask for a new one',
}

export async function issueJoinToken(
  { fabric, home, configuration, access, clock, random }: JoiningParts,
  options: JoinTokenOptions = {},
): Promise<string> {
  checkOptions('invite', options, {
    roles: rolesRule,
    user: is.text,
    lifetimeMs: is.number,
    addresses: is.list,
    isSwarm: is.flag,
  })
  const { user, roles = [user === undefined ? peerRole : 'visitor'], lifetimeMs, isSwarm } = options
  if ('user' in options) requireUser(options)
  if (options.roles === undefined) requireDefined(access, roles)
  const { announce } = configuration
  // A browser asks its user before a public page may call a private address.
  const isPublic = user !== undefined && announce.length > 0
  const { addresses = isPublic ? announce : [...announce, ...fabric.addresses] } = options
  const issuing = {
    issuer: fabric.id,
    staticKey: home.keys.staticKey.publicKey,
    addresses: withUrlPath(addresses, configuration.websocket.path).map(
      (address) => splitPeer(address).address,
    ),
  }
  if (user === undefined)
    return await home.tokens.issue({
      ...issuing,
      roles,
      nowMs: clock.wallMs(),
      random,
      ...(lifetimeMs !== undefined && { lifetimeMs }),
      ...(isSwarm && { isSwarm }),
    })
  const secret = newJoinSecret(random, roles)
  const expiresMs = Math.floor(clock.wallMs() + (lifetimeMs ?? visitMsDefault))
  access.visitors.offer(secret, { user, roles, expiresMs })
  return encodeJoinToken({ ...issuing, secret, expiresMs })
}

/** `undefined` is refused too: a request without a login would otherwise get the lasting token of a peer. */
function requireUser({ user, isSwarm }: JoinTokenOptions): void {
  const isLine = typeof user === 'string' && userPattern.test(user)
  if (isLine && utf8Encode(user).length <= userBytesMax && !isSwarm) return
  const message = isSwarm
    ? 'a visitor cannot be introduced to a swarm; leave out "isSwarm"'
    : `"user" must be the id of a logged-in user, as one line of 1 to ${userBytesMax} bytes`
  throw new NodeError('NODE_JOIN', message, { kind: 'usage' })
}

/**
 * Throws `NODE_JOIN` for a token that cannot be used, or whose issuer was removed. If joining fails,
 * the issuer has the trust that it had before.
 */
export async function join(
  parts: JoiningParts,
  text: string,
  options: JoinOptions = {},
): Promise<AgentId> {
  checkOptions('join', options, { roles: rolesRule, signal: is.signal, isTemporary: is.flag })
  const { roles, signal, isTemporary = false } = options
  const { fabric, home, memory, access, clock } = parts
  const decoded = decodeJoinToken(text.trim())
  if (!decoded.ok) {
    const message = `the join token cannot be read (${decoded.fault}); ${tokenHints[decoded.fault]}`
    throw new NodeError('NODE_JOIN', message, { kind: 'usage' })
  }
  const { issuer, staticKey, expiresMs, secret, addresses } = decoded.value
  if (clock.wallMs() >= expiresMs) {
    throw new NodeError('NODE_JOIN', 'the join token has expired; ask for a new one', {
      kind: 'usage',
    })
  }
  // Another process may have removed the issuer a moment ago.
  home.trust.refresh()
  access.refresh()
  requireNotRemoved(parts, issuer)
  const before = home.trust.get(issuer)
  const entry = issuerEntry(before, decoded.value, { named: roles, nowMs: clock.wallMs() })
  if (entry !== before && entry.hasDefaultRoles) requireDefined(access, entry.roles)
  if (entry !== before) await access.trustByToken(entry)
  try {
    fabric.learn({ agent: issuer, addresses, staticKey })
    await present(fabric, issuer, secret, signal)
    requireNotRemoved(parts, issuer)
  } catch (error) {
    if (entry !== before) await restore(parts, entry, before)
    await noteJoin(home.store, clock.wallMs(), error)
    throw error
  }
  await noteJoin(home.store, clock.wallMs())
  await memory.remember(fabric.known(issuer) ?? { agent: issuer, addresses }, {
    isJoined: !isTemporary,
  })
  await fabric.whenReady(issuer, signal)
  return issuer
}

function requireNotRemoved({ access }: JoiningParts, issuer: AgentId): void {
  if (blockOf(access.guard, issuer) !== 'removed') return
  const hint = `to let it in again, run: myelin trust add ${issuer}`
  throw new NodeError('NODE_JOIN', `the token is of an agent that was removed; ${hint}`, {
    kind: 'usage',
  })
}

/** A policy of the owner replaces the built-in roles, so a default may mean nothing in it. */
function requireDefined({ guard }: JoiningParts['access'], roles: readonly string[]): void {
  const { policy } = guard.rules
  const unknown = unknownRole(roles, policy)
  if (unknown === undefined) return
  const message = `the policy has no role ${unknown}, which is the default; define it, or name one of ${Object.keys(policy).join(', ')}`
  throw new NodeError('NODE_JOIN', message, { kind: 'usage' })
}

/** Takes back the entry of a join that failed, unless the operator has changed it in the meantime. */
async function restore(
  { home: { trust }, access }: JoiningParts,
  entry: TrustEntry,
  before: TrustEntry | undefined,
): Promise<void> {
  const { agent } = entry
  if (!isDeepStrictEqual(trust.get(agent), entry)) return
  const isRemoved = blockOf(access.guard, agent) === 'removed'
  if (before !== undefined && before.source !== 'mesh' && !isRemoved) return await trust.add(before)
  await trust.lapse(agent)
  // Trust by a pass is never stored.
  if (before?.source === 'mesh' && !isRemoved) trust.lend({ ...before, source: 'mesh' })
}

/**
 * Shows the token in a handshake, or in the session that is open. New roles end that session, at
 * either side and perhaps before the answer, so the token is then shown again in the next.
 */
async function present(
  fabric: Fabric,
  issuer: AgentId,
  secret: Uint8Array,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    const wasConnected = fabric.isConnected(issuer)
    try {
      await fabric.connect(issuer, { token: secret, signal })
      if (wasConnected) await fabric.showAccessToken(issuer, secret, { signal })
      return
    } catch (error) {
      const code = error instanceof MyelinError ? error.code : ''
      // A refused token takes nothing from an agent that has joined already.
      if (wasConnected && code === 'FABRIC_FORBIDDEN') return
      if (!wasConnected || !sessionEnds.test(code) || tries === presentationsMax) throw error
    }
  }
}
