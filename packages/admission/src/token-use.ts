// Uses up the join tokens that peers show, and trusts their holders.

import { type Clock, ok, type Result } from '@myelin/base'
import type { Guard, SecurityLog } from '@myelin/guard'
import {
  type AgentId,
  holderEntry,
  type JoinTokenBook,
  type Redeemed,
  type TrustStore,
} from '@myelin/identity'
import type { Visitors } from './visitors.ts'

interface TokenParts {
  readonly guard: Guard
  readonly tokens: JoinTokenBook
  readonly trust: TrustStore
  readonly visitors: Visitors
  readonly log: SecurityLog
  readonly clock: Clock
}

/** Access tokens are longer than this, because they contain two keys and a signature. */
const joinSecretBytesMax = 64

export function isJoinSecret(token: Uint8Array): boolean {
  return token.length <= joinSecretBytesMax
}

/** Uses up the valid token of a handshake. `admitted` is its holder, unless that was refused. */
export async function spendToken(
  parts: TokenParts,
  secret: Uint8Array,
  admitted: AgentId | undefined,
): Promise<void> {
  const redeemed = parts.tokens.redeem(secret, parts.clock.wallMs())
  if (!redeemed.ok) throw new Error('a token that was looked at just now is gone')
  await (admitted === undefined ? redeemed.value.durable : enter(parts, admitted, redeemed.value))
}

/**
 * Accepts a token that a peer shows in its open session: one that lends rights, or a join token,
 * which is used up.
 */
export async function takeToken(
  parts: TokenParts,
  agent: AgentId,
  token: Uint8Array,
): Promise<Result<unknown, string>> {
  const { guard, tokens, visitors, clock } = parts
  if (!isJoinSecret(token)) return guard.present(agent, token)
  if (visitors.offered(token)) return ok(visitors.enter(agent, token))
  const redeemed = tokens.redeem(token, clock.wallMs())
  if (!redeemed.ok) return redeemed
  // Its session is about to end, so the token is used up without effect.
  if (guard.isBlocked(agent)) await redeemed.value.durable
  else await enter(parts, agent, redeemed.value)
  return redeemed
}

/** Trusts the holder of a token that was used up. If it is trusted already, it loses no role. */
async function enter(parts: TokenParts, agent: AgentId, token: Redeemed): Promise<void> {
  const { guard, trust, clock, log } = parts
  // The use of the token is on disk before its holder is admitted, so that a crash cannot make
  // the token valid again.
  await token.durable
  // An operator may have removed it in the meantime.
  if (guard.isBlocked(agent)) return
  const before = trust.get(agent)
  const entry = holderEntry(before, token, { agent, nowMs: clock.wallMs() })
  if (entry === before) return
  await trust.add(entry)
  if (entry.roles !== before?.roles)
    log.record({ kind: 'agent-joined', severity: 'info', agent, detail: entry.roles.join(', ') })
}
