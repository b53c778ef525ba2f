// How an agent enters a swarm: with a token that one of its members has issued.

import { isDeepStrictEqual } from 'node:util'
import { type Clock, MyelinError, type Random } from '@myelin/base'
import { is, optionCheck, rolesRule } from '@myelin/base/options'
import type { Fabric } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import { blockOf } from '@myelin/guard'
import {
  type AgentId,
  decodeJoinToken,
  isOnlyRelay,
  type JoinTokenFault,
  type TrustEntry,
} from '@myelin/identity'
import { splitPeer } from '@myelin/transport'
import { withUrlPath } from '@myelin/transport/url-path'
import type { AgentAccess } from '../admission/agent-access.ts'
import { noteJoin } from '../home/failed-join.ts'
import type { Home } from '../home/home.ts'
import type { PeerMemory } from '../home/peer-memory.ts'

export interface JoinTokenOptions {
  /** What the joining agent may do; `member` by default. */
  readonly roles?: readonly string[]
  /** One day by default. */
  readonly lifetimeMs?: number | undefined
  /** Where the joining agent finds this one, instead of the addresses on which it listens. */
  readonly addresses?: readonly string[] | undefined
  /** Introduces all agents that joined with such tokens to each other. By default they know only the issuer. */
  readonly isSwarm?: boolean | undefined
}

export interface JoinOptions {
  /**
   * What the issuer, and the agents that it introduces, may do here. By default an issuer that is
   * trusted already keeps its roles, and any other is a `member`.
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
  readonly access: Pick<AgentAccess, 'guard' | 'refresh' | 'trustByToken'>
  readonly clock: Clock
  readonly random: Random
}

const checkOptions = optionCheck(
  (message) => new NodeError('NODE_JOIN', message, { kind: 'usage' }),
)

const tokenMends: Readonly<Record<JoinTokenFault, string>> = {
  token_text: 'copy it whole, from "myelin-join-" on',
  token_checksum: 'a letter is missing or changed: copy it whole',
  token_version: 'it is of a newer version: update this one',
  token_malformed: 'ask for a new one',
}

export async function issueJoinToken(
  { fabric, home, configuration, clock, random }: JoiningParts,
  options: JoinTokenOptions = {},
): Promise<string> {
  checkOptions('invite', options, {
    roles: rolesRule,
    lifetimeMs: is.number,
    addresses: is.list,
    isSwarm: is.flag,
  })
  const { roles = ['member'], lifetimeMs, isSwarm } = options
  const { addresses = [...configuration.announce, ...fabric.addresses] } = options
  return await home.tokens.issue({
    issuer: fabric.id,
    staticKey: home.keys.staticKey.publicKey,
    addresses: withUrlPath(addresses, configuration.websocket.path).map(
      (address) => splitPeer(address).address,
    ),
    roles,
    nowMs: clock.wallMs(),
    random,
    ...(lifetimeMs !== undefined && { lifetimeMs }),
    ...(isSwarm && { isSwarm }),
  })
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
    const message = `the join token cannot be read (${decoded.fault}); ${tokenMends[decoded.fault]}`
    throw new NodeError('NODE_JOIN', message, { kind: 'usage' })
  }
  const { issuer, staticKey, expiresMs, secret, addresses, isSwarm = false } = decoded.value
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
  const entry = entryAfter(before, { issuer, roles, isSwarm, nowMs: clock.wallMs() })
  if (entry !== before) await access.trustByToken(entry)
  try {
    fabric.learn({ agent: issuer, addresses, staticKey })
    const wasConnected = fabric.isConnected(issuer)
    await fabric.connect(issuer, { token: secret, signal })
    // An agent that is connected already shows the token too: it is good for one use, and this is it.
    if (wasConnected) await spend(fabric, issuer, secret, signal)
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
  const mend = `to let it in again, run: myelin trust add ${issuer}`
  throw new NodeError('NODE_JOIN', `the token is of an agent that was removed; ${mend}`, {
    kind: 'usage',
  })
}

/** A token takes nothing from what the operator has decided. Returns `known` if nothing changes. */
function entryAfter(
  known: TrustEntry | undefined,
  joined: Pick<JoinOptions, 'roles'> & { issuer: AgentId; isSwarm: boolean; nowMs: number },
): TrustEntry {
  const before = isOnlyRelay(known) ? undefined : known
  const { issuer: agent, roles = before?.roles ?? ['member'], isSwarm, nowMs: addedMs } = joined
  const swarm = isSwarm ? ({ swarm: 'host' } as const) : {}
  // Trust by a pass or an introduction ends with its reason, and that by a token does not.
  if (before === undefined || before.source === 'mesh' || before.introducedBy !== undefined)
    return { agent, roles, source: 'token', addedMs, ...swarm }
  const isSame = roles === before.roles && (!isSwarm || before.swarm === 'host')
  // The name in an entry from a token would count only as a claim.
  const source = roles === before.roles || before.name ? before.source : 'token'
  return isSame ? before : { ...before, roles, source, ...swarm }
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

/** A refused token takes nothing from an agent that has joined already; the end of its session does. */
async function spend(
  fabric: Fabric,
  issuer: AgentId,
  secret: Uint8Array,
  signal: AbortSignal | undefined,
): Promise<void> {
  try {
    await fabric.showAccessToken(issuer, secret, { signal })
  } catch (error) {
    const code = error instanceof MyelinError ? error.code : undefined
    if (code === 'FABRIC_FORBIDDEN') return
    if (code !== 'SESSION_NOT_TRUSTED') throw error
    // The issuer may have ended the session before it read the token, so a new one shows it again.
    await fabric.connect(issuer, { token: secret, signal }).catch(() => Promise.reject(error))
  }
}
