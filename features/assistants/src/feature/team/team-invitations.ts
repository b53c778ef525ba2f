// Both sides of an invitation. Its join token opens a session in the narrow role. In that session the
// colleague shows the secret again, with the note of its machine, and gets the inviter's machines. The
// same machine may repeat this, so a lost answer does not cost the invitation.

import { describeError, MyelinError, withDeadline } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { type AgentId, decodeJoinToken } from '@myelin/identity'
import { colleaguesMax } from '../../limits.ts'
import { shortIdOf, type TeamInvitation } from '../../machine-team.ts'
import { firstLine } from '../../plain-text.ts'
import { colleagueRole } from '../colleague-role.ts'
import {
  encodeInvitation,
  type Invitation,
  invitationIdOf,
  readInvitation,
  teamError,
} from './invitation-text.ts'
import type { MachineNote } from './machine-note.ts'
import { requireNews, type TeamExchange } from './team-exchange.ts'
import { type TeamNews, takeNews, teamNewsType } from './team-news.ts'
import type { TeamParts } from './team-parts.ts'
import type { TeamState } from './team-state.ts'

export interface InvitationParts extends TeamParts {
  readonly exchange: TeamExchange
  /** Machines that stay trusted while they are listed. */
  readonly joining: Set<AgentId>
  follow(): Promise<void>
}

const joinMs = 20_000
const lifetimeMsMax = 30 * 86_400_000
const noRoom = `a team has room for ${colleaguesMax} colleagues, refused ones included`

export async function invite(
  parts: InvitationParts,
  lifetimeMs: number | undefined,
): Promise<TeamInvitation> {
  const { registry, clock, core, ownership } = parts
  requireRole(parts)
  if (lifetimeMs !== undefined && !(Number.isInteger(lifetimeMs) && isWithin(lifetimeMs)))
    throw teamError('an invitation is valid for a whole number of ms, up to 30 days')
  if (registry.state.decisions.owner.size >= colleaguesMax) throw teamError(noRoom)
  const joinText = await core.issueJoinToken({ roles: [colleagueRole], lifetimeMs })
  const joinToken = decodeJoinToken(joinText)
  const addresses = joinToken.ok ? joinToken.value.addresses.filter(isDirect) : []
  if (!joinToken.ok || addresses.length === 0)
    throw teamError('an invitation needs an address of this agent; set listen or announce')
  const { secret, expiresMs } = joinToken.value
  const id = invitationIdOf(secret)
  await registry.change((state) => {
    const nowMs = clock.wallMs()
    for (const [old, one] of state.invitations)
      if (one.expiresMs <= nowMs) state.invitations.delete(old)
    state.invitations.set(id, { atMs: state.nextMs(nowMs), expiresMs })
  })
  return { token: encodeInvitation(ownership.id, joinText), id, expiresMs, addresses }
}

export async function withdraw(
  { registry, core, follow }: InvitationParts,
  given: string,
): Promise<void> {
  const id = [...registry.state.invitations.keys()].find((one) =>
    [one, shortIdOf(one)].includes(given),
  )
  if (id === undefined) throw teamError('no invitation has this id; see "myelin team list"')
  await core.withdrawJoinToken(shortIdOf(id))
  await registry.change((state) => {
    if (state.invitations.get(id)?.used !== undefined)
      throw teamError('the invitation has been used; run "myelin team remove COLLEAGUE"')
    state.invitations.delete(id)
  })
  // A machine may have shown the token already.
  await follow()
}

/** The inviter's side. Throws a `Refusal`. */
export async function welcome(
  { registry, clock, exchange, ownership }: InvitationParts,
  host: AgentId,
  news: TeamNews & { readonly secret: Uint8Array },
): Promise<void> {
  const { owner, ...sender } = exchange.senderOf(host, news)
  const id = invitationIdOf(news.secret)
  await registry.change((state) => {
    const invitation = state.invitations.get(id)
    if (invitation === undefined || clock.wallMs() >= invitation.expiresMs)
      throw new Refusal('it has expired, or is not known there any more')
    const { used = { host, owner }, atMs } = invitation
    if (used.host !== host || used.owner !== owner) throw new Refusal('it has been used')
    if (owner === ownership.id) throw new Refusal('it is your own')
    if (!state.outranks(invitation, host, owner))
      throw new Refusal('you were removed after it was made')
    if (!accept(state, { ...sender, owner }, atMs)) throw new Refusal(noRoom)
    state.invitations.set(id, { ...invitation, used })
  })
}

/** The colleague's side. Resolves with the machine that has invited. */
export async function join(
  parts: InvitationParts,
  token: string,
  signal: AbortSignal | undefined,
): Promise<MachineNote> {
  const { registry, clock, exchange, follow, joining, ownership } = parts
  const invitation = readInvitation(token, clock.wallMs())
  const { issuer } = invitation.joinToken
  if (invitation.owner === ownership.id)
    throw teamError('this invitation is your own; give it to your colleague')
  requireRole(parts)
  joining.add(issuer)
  try {
    // That lifts the block of a machine that was removed.
    await follow()
    const news = await call(parts, invitation, signal)
    const [sender, own] = [exchange.senderOf(issuer, news), await exchange.own()]
    if (sender.owner !== invitation.owner)
      throw teamError(
        'the machine that invited you has another owner by now; ask for a new invitation',
      )
    await registry.change((state) => {
      if (!accept(state, sender, state.nextMs(clock.wallMs()))) throw teamError(noRoom)
      takeNews(state, news, { sender, own })
    })
    return sender
  } finally {
    joining.delete(issuer)
    await follow()
  }
}

async function call(
  { agent, clock, core, exchange, trust }: InvitationParts,
  { joinText, joinToken }: Invitation,
  given: AbortSignal | undefined,
): Promise<TeamNews> {
  const { issuer, secret, addresses } = joinToken
  const stop = new AbortController()
  const signal = given === undefined ? stop.signal : AbortSignal.any([given, stop.signal])
  const ask = async () => {
    const roles = trust.get(issuer) === undefined ? [colleagueRole] : undefined
    await core.useJoinToken(joinText, { roles, signal })
    const news = { ...(await exchange.newsFor('colleague')), secret }
    return requireNews(await agent.request(issuer, teamNewsType.name, news, { signal }))
  }
  try {
    return await withDeadline(ask(), { clock, timeoutMs: joinMs, what: 'an answer' })
  } catch (error) {
    stop.abort(error)
    given?.throwIfAborted()
    throw explained(error, addresses.filter(isDirect))
  }
}

function explained(error: unknown, addresses: readonly string[]): unknown {
  const code = error instanceof MyelinError ? error.code : ''
  // It may repeat words of the other machine.
  const reason = firstLine(describeError(error), 300)
  if (code === 'NODE_JOIN' || code.startsWith('IDENTITY_')) return error
  if (code === 'FABRIC_HANDLER_REFUSED')
    return teamError(`the invitation does not let you in (${reason}); ask for a new one`, error)
  if (code === 'SESSION_NOT_TRUSTED' || code === 'SESSION_TOKEN_UNKNOWN') {
    const problem =
      'the invitation has been used or withdrawn, or its machine does not let this one in'
    const mend =
      'ask for a new one; if this machine was removed there, it also needs "myelin trust add"'
    return teamError(`${problem}; ${mend}`, error)
  }
  const places = firstLine(addresses.join(', '), 600)
  const mend =
    'the invitation stays valid: try again when that machine runs, or ask for one made with --announce HOST:PORT'
  return teamError(
    `cannot reach the machine that invited you at ${places} (${reason}); ${mend}`,
    error,
  )
}

/** Returns false if there is no room for the owner. */
function accept(state: TeamState, note: MachineNote, atMs: number): boolean {
  const { host, owner, machine, ownerName } = note
  // Without its note, the machine would lose its trust together with the invitation.
  state.note({ ...note, broughtBy: host })
  if (state.isRemoved(host))
    state.decide({ about: 'machine', id: host, name: machine, isAccepted: true, atMs })
  return state.decide({ about: 'owner', id: owner, name: ownerName, isAccepted: true, atMs })
}

function requireRole({ guard }: InvitationParts): void {
  if (Object.hasOwn(guard.rules.policy, colleagueRole)) return
  const mend = 'add it to the policy file, as docs/reference/teams.md shows'
  throw teamError(`the policy of this agent has no role "${colleagueRole}" for colleagues; ${mend}`)
}

function isWithin(lifetimeMs: number): boolean {
  return lifetimeMs > 0 && lifetimeMs <= lifetimeMsMax
}

function isDirect(address: string): boolean {
  return !address.startsWith('/tunnel/')
}
