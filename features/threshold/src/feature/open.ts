// A member inside an agent, and what the agent asks of it.

import { fileStore } from '@myelin/base/system'
import type { clusters } from '@myelin/cluster/feature'
import type { AllDuties, HealthLine, HostOf, Restoring } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { Founder } from '../founder.ts'
import { Ledger, markRestored } from '../ledger.ts'
import { revocationsMax } from '../limits.ts'
import { Member } from '../member.ts'
import { callType } from '../names.ts'
import { Reachability } from './reachability.ts'
import { RegisterCluster } from './register-cluster.ts'

export interface Membership {
  readonly member: Member
  readonly founder: Founder
  readonly register: RegisterCluster
}

export interface MemberCore {
  /** Requests of this type reach these peers even while the certificate of either side has lapsed. */
  openLapseCalls(
    type: string,
    isParty: (peer: AgentId) => boolean,
  ): Promise<
    Disposable & { request(to: AgentId, payload: Uint8Array, timeoutMs: number): Promise<unknown> }
  >
}

export async function openMembership(
  host: HostOf<Record<never, never>, { readonly core: MemberCore }>,
  clusterFeature: typeof clusters,
): Promise<Membership & AllDuties> {
  const { fabric, home, clock, random, logger } = host
  const ledger = await Ledger.open({ store: home.store, passphrase: home.passphrase, random })
  const calls = await host.core.openLapseCalls(callType, (peer) => ledger.isParty(peer))
  const member = new Member({
    self: fabric.id,
    ledger,
    clock,
    random,
    logger,
    request: (to, call, timeoutMs) => calls.request(to as AgentId, call, timeoutMs),
    isTrusted: (peer) => home.trust.get(peer as AgentId) !== undefined,
    nameOf: (agent) => {
      if (agent === fabric.id) return fabric.name
      return (
        home.trust.get(agent as AgentId)?.name ?? (fabric.known(agent as AgentId)?.name || agent)
      )
    },
  })
  const { cluster } = host.use(clusterFeature).attached.members
  const membership = {
    member,
    founder: new Founder(member),
    register: new RegisterCluster(member, cluster),
  }
  const reachability = new Reachability(member, host)
  host.handle<Uint8Array>(callType, ({ from, payload }) => member.answer(from, payload))
  return {
    ...membership,
    health: () => healthOf(membership, reachability),
    forgetPeer: async (peer) => {
      member.approvals.forget(peer)
      const { authority } = ledger.state
      if (!authority?.charter.members.includes(peer)) return { remaining: [], unchecked: [] }
      const others = authority.charter.members.filter((one) => one !== peer && one !== fabric.id)
      const command = `myelin ca reshare --members ${others.join() || 'NAMES'}`
      const note = 'its shares are still valid'
      return { remaining: [{ kind: 'authority', id: authority.id, note, command }], unchecked: [] }
    },
    end: () => {},
    close: () => {
      calls[Symbol.dispose]()
      member[Symbol.dispose]()
    },
  }
}

export async function restore({ folder }: Restoring): Promise<readonly string[]> {
  await markRestored(fileStore(folder))
  return [
    'This member of an authority signs nothing until it has learned the later revocations from the other members, and its approvals are void, also those of issuers. When the others run, check it with "myelin ca members". Before the next successor of an issuer, it has to approve that issuer again.',
  ]
}

async function healthOf(
  { member, founder, register }: Membership,
  reachability: Reachability,
): Promise<HealthLine[]> {
  const { ledger, nameOf } = member.parts
  const { authority, keys, revocations, isRestored, pending, isUnconfirmed } = ledger.state
  const lines: HealthLine[] = []
  const warn = (check: string, says: string) =>
    lines.push({ check, state: 'warning', says, mend: 'myelin ca members' })
  const { length } = member.approvals.waiting
  // No warning: a request that enough others have approved stays here until it expires.
  const waiting = `requests that wait in "myelin ca members": ${length}`
  if (length > 0) lines.push({ check: 'approvals', state: 'ok', says: waiting })
  if (authority === undefined) return lines
  const { members, threshold } = authority.charter
  if (isRestored) warn('restored', 'this member was restored, and has not heard from the others')
  if (pending || isUnconfirmed) warn('change', 'a change of the members is not finished')
  if (member.isOutdated) warn('change', 'the shares here are from before a change of the members')
  lines.push(...(await reachability.lines(authority.charter)), ...(await register.health()))
  for (const [agent, fault] of founder.troubles)
    if (members.includes(agent))
      warn('members', `the last signature with ${nameOf(agent)} has failed: ${fault}`)
  if (revocations.length > revocationsMax * 0.75)
    warn('revocations', `${revocations.length} of at most ${revocationsMax} revocations are kept`)
  const figures = { keys: Object.keys(keys).length, revocations: revocations.length }
  const says = `member of an authority in which ${threshold} of ${members.length} sign together`
  return [{ check: 'shares', state: 'ok', says, figures }, ...lines]
}
