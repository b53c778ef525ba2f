// Whether the message of a sender may end a wait at this worker (docs/reference/jobs.md#steps-and-waits).
//
// A worker that replaces another may never have met the sender. So the journal has the sender's mesh pass
// and certificate, which the worker checks itself. For a sender without them, the keeper or the submitter can vouch.

import type { AgentId } from '@myelin/identity'
import type { Lease, SenderQuery } from '../backend.ts'
import { ListWait } from '../brokers/list-wait.ts'
import { submittedMs } from '../job-rules.ts'
import type { SenderFacts } from '../journal.ts'
import type { JobsHost } from './host.ts'
import { allows, isGranted, mayAnswer } from './rights.ts'

/** What a sender has shown to this agent, or for the agent itself what it would show. */
export function credentialsOf({ fabric, core }: JobsHost, agent: AgentId): SenderFacts {
  if (agent === fabric.id) return { pass: core.record().pass, certificate: core.credentials.own }
  return { pass: fabric.known(agent)?.record?.pass, certificate: core.credentials.of(agent) }
}

export class AnswerRights {
  readonly #host: JobsHost
  readonly #lists: ListWait

  constructor(host: JobsHost) {
    this.#host = host
    this.#lists = new ListWait(host.clock, host.core.credentials)
  }

  async accepts(queue: string, lease: Lease, query: SenderQuery): Promise<boolean> {
    const host = this.#host
    const { sender, isNamed, wasTaken, pass, certificate } = query
    const { id, admits = async (_, isAllowed) => isAllowed() } = lease
    // A broker has the certificates of all agents, and no keeper that has admitted the sender.
    const isAtKeeper = lease.admits === undefined
    const wasAdmitted = wasTaken || isAtKeeper
    const answer = { sender, isNamed, wasAdmitted, id, isInBroker: !isAtKeeper }
    const hasRight = (): boolean => mayAnswer(host, queue, answer)
    const needsCertificate = !host.core.credentials.knows(sender) || !hasRight()
    if (isAtKeeper && certificate && needsCertificate && !(await this.#learn(sender, certificate)))
      return false
    if (await admits(sender, hasRight)) return true
    if (isNamed) return false
    const atMs = wasAdmitted ? submittedMs(id) : host.clock.wallMs()
    const isMember = (): boolean =>
      isGranted(pass && host.core.past.gateByPass(sender, pass, atMs), { right: 'approve', queue })
    const hasPass = isMember() && (await admits(sender, isMember))
    if (!hasPass && !wasAdmitted) return false
    const standing = await lease.standingOf?.(sender)
    if (hasPass) return standing !== 'shut'
    return standing === 'manager' && (!isAtKeeper || this.#mayVouch(lease.from, sender, queue))
  }

  /** Resolves with false if the certificate is revoked. */
  async #learn(sender: AgentId, certificate: Uint8Array): Promise<boolean> {
    const { fabric, core } = this.#host
    const { credentials } = core
    if (!credentials.isVerifying || sender === fabric.id) return true
    // This adds the lists of its issuers to those that the agent follows.
    credentials.check(sender, certificate)
    await this.#lists.fetched()
    const fault = credentials.check(sender, certificate)
    if (fault === undefined) credentials.learn(sender, certificate)
    return fault !== 'certificate_revoked'
  }

  /** A keeper gains no right by its word, because that counts only if it could approve in its own name. */
  #mayVouch(keeper: AgentId, sender: AgentId, queue: string): boolean {
    const host = this.#host
    const roles = host.core.past.rolesOf(keeper)
    if (roles === undefined || !allows(host, { agent: keeper, right: 'approve', queue }))
      return false
    return isGranted(host.core.past.gateWithRoles(sender, roles), { right: 'approve', queue })
  }
}
