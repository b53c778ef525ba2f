// What the roles at this agent allow others to do with the jobs of a queue.

import type { Gate } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { ListedPeer } from '../brokers/peer-lists.ts'
import type { DeedRules, Right } from '../brokers/signer-rights.ts'
import { submittedMs } from '../job-rules.ts'
import type { JobsHost } from './host.ts'
import { manageType, resourceOf, submitType, workType } from './names.ts'

const grants: Readonly<Record<Right | 'submit', (gate: Gate, resource: string) => boolean>> = {
  give: (gate, resource) => gate.hears(workType, resource) === 'allowed',
  work: (gate, resource) => gate.maySend(workType, resource),
  manage: (gate, resource) => gate.maySend(manageType, resource),
  submit: (gate, resource) => gate.maySend(submitType, resource),
}

interface Claim {
  readonly agent: AgentId
  readonly right: keyof typeof grants
  readonly queue: string
  /** With it, a certificate that has expired since this time counts too. */
  readonly atMs?: number | undefined
}

export function allows({ fabric, judge, core }: JobsHost, claim: Claim): boolean {
  const { agent, right, queue, atMs } = claim
  if (agent === fabric.id) return true
  const isGranted = (gate: Gate | undefined): boolean =>
    gate !== undefined && grants[right](gate, resourceOf(queue))
  if (isGranted(judge.gateOf(agent))) return true
  if (atMs === undefined) return false
  const past = core.past.of(agent)
  return past?.gate !== undefined && atMs <= past.endMs && isGranted(past.gate)
}

export function mayManageAs(gate: Gate | undefined, queue: string): boolean {
  return gate !== undefined && grants.manage(gate, resourceOf(queue))
}

export function deedRules(host: JobsHost): DeedRules {
  return {
    allows: (deed) => allows(host, deed),
    allowsWithRoles: ({ agent, right, queue }, roles) => {
      const gate = host.core.past.gateWithRoles(agent, roles)
      return gate !== undefined && grants[right](gate, resourceOf(queue))
    },
    mayManageWith: (roles) => host.guard.permits(host.fabric.id, { roles }, manageType),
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
}

/**
 * Whether a message to a job counts. Being its submitter gives no right, because the store says who that is.
 * With the `id` of the job, a certificate that had expired before the job was submitted gives none either.
 */
export function mayAnswer(host: JobsHost, queue: string, answer: Answer): boolean {
  const { sender: agent, isNamed, wasAdmitted, id } = answer
  const atMs = wasAdmitted ? (id === undefined ? 0 : submittedMs(id)) : undefined
  if (!isNamed) return allows(host, { agent, right: 'manage', queue, atMs })
  if (!wasAdmitted) return host.core.admitsNamed(agent)
  return !host.judge.isShut(agent) && host.core.past.of(agent)?.refusal !== 'certificate_revoked'
}
