// What the roles at this agent allow others to do with the jobs of a queue.

import type { Gate } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { Lease } from '../backend.ts'
import type { ListedPeer } from '../brokers/peer-lists.ts'
import type { DeedRules, Right } from '../brokers/signer-rights.ts'
import { submittedMs } from '../job-rules.ts'
import type { JobsHost } from './host.ts'
import {
  approveType,
  brokerType,
  manageType,
  reservedQueuePrefix,
  resourceOf,
  submitType,
  workType,
} from './names.ts'

const grants: Readonly<Record<Right | 'submit', (gate: Gate, resource: string) => boolean>> = {
  give: (gate, resource) => gate.hears(workType, resource) === 'allowed',
  work: (gate, resource) => gate.maySend(workType, resource),
  approve: (gate, resource) =>
    gate.maySend(approveType, resource) || gate.maySend(manageType, resource),
  manage: (gate, resource) => gate.maySend(manageType, resource),
  submit: (gate, resource) => gate.maySend(submitType, resource),
}

interface Claim {
  readonly agent: AgentId
  readonly right: keyof typeof grants
  readonly queue: string
  /** With it, a certificate that has expired since this time counts too. */
  readonly atMs?: number | undefined
  readonly isInBroker?: boolean
}

export function allows({ fabric, judge, core }: JobsHost, claim: Claim): boolean {
  const { agent, atMs } = claim
  if (agent === fabric.id || isGranted(judge.gateOf(agent), claim)) return true
  if (atMs === undefined) return false
  const past = core.past.of(agent)
  return past?.gate !== undefined && atMs <= past.endMs && isGranted(past.gate, claim)
}

export function isGranted(
  gate: Gate | undefined,
  { right, queue, isInBroker }: Pick<Claim, 'right' | 'queue' | 'isInBroker'>,
): boolean {
  const resource = resourceOf(queue)
  if (gate === undefined || !reaches(gate, queue)) return false
  return (
    (isInBroker === true && gate.maySend(brokerType, resource)) || grants[right](gate, resource)
  )
}

export function reaches(gate: Gate, queue: string): boolean {
  return !queue.startsWith(reservedQueuePrefix) || gate.maySend(manageType, resourceOf(queue))
}

/**
 * Whether an agent may read the causes and stacks of errors: this one, a member of its mesh, or a
 * manager of the queue. A stack names the machine's files, so none takes an anonymous path.
 */
export function isInsider(host: JobsHost, claim: Omit<Claim, 'right'>): boolean {
  const { fabric, home } = host
  const { agent } = claim
  if (agent === fabric.id) return true
  if (!fabric.mayTrace(agent)) return false
  return allows(host, { ...claim, right: 'manage' }) || home.trust.get(agent)?.source === 'mesh'
}

/** Whether an attempt stores causes and stacks. A keeper hides them from outsiders, and a broker cannot. */
export function sharesStacks(host: JobsHost, queue: string, lease: Lease): boolean {
  const isInBroker = lease.admits !== undefined
  const readers = isInBroker ? [lease.from, lease.submitter] : [lease.from]
  return readers.every((agent) => isInsider(host, { agent, queue, isInBroker }))
}

/** The rules for the signers of a broker. */
export function deedRules(host: JobsHost): DeedRules {
  return {
    allows: (deed) => allows(host, { ...deed, isInBroker: true }),
    allowsWithRoles: (deed, roles) =>
      isGranted(host.core.past.gateWithRoles(deed.agent, roles), { ...deed, isInBroker: true }),
    mayManageWith: (roles) =>
      [manageType, brokerType].some((type) => host.guard.permits(host.fabric.id, { roles }, type)),
  }
}

/** Lists the agents that this one trusts. The result is the same object until a rule changes. */
export function trustedPeers({ home, guard, core }: JobsHost): () => readonly ListedPeer[] {
  let known: { readonly revision: number; readonly peers: readonly ListedPeer[] } | undefined
  const list = (): readonly ListedPeer[] =>
    home.trust
      .list()
      .toSorted((a, b) => a.addedMs - b.addedMs)
      .flatMap(({ agent }) => {
        const roles = core.past.rolesOf(agent)
        return roles === undefined ? [] : { agent, roles }
      })
  return () => {
    if (known?.revision !== guard.revision) known = { peers: list(), revision: guard.revision }
    return known.peers
  }
}

interface Answer {
  readonly sender: AgentId
  /** Whether the wait names its sender. */
  readonly isNamed: boolean
  /** Whether a keeper has admitted the sender to a session, or an earlier attempt has taken the message. */
  readonly wasAdmitted: boolean
  /** That of the job. */
  readonly id?: string
  readonly isInBroker?: boolean
}

/**
 * Whether a message to a job counts. Being its submitter gives no right, because the store says who that is.
 * With the `id` of the job, a certificate that had expired before the job was submitted gives none either.
 */
export function mayAnswer(host: JobsHost, queue: string, answer: Answer): boolean {
  const { sender: agent, isNamed, wasAdmitted, id, isInBroker = false } = answer
  const atMs = wasAdmitted ? (id === undefined ? 0 : submittedMs(id)) : undefined
  if (!isNamed) return allows(host, { agent, right: 'approve', queue, atMs, isInBroker })
  if (!wasAdmitted) return host.core.admitsNamed(agent)
  return !host.judge.isShut(agent) && host.core.past.of(agent)?.refusal !== 'certificate_revoked'
}
