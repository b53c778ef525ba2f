// Agents that lost their trust because of evidence. The list is stored, so that a restart does not
// admit them again. An operator can do so with `myelin policy lift`.

import {
  type Clock,
  choreClock,
  describeError,
  type Logger,
  type Store,
  type Timer,
} from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { Guard, Restraint } from '@myelin/guard'
import { type AgentId, type DocumentForm, parseAgentId, SharedDocument } from '@myelin/identity'

/** The reason that is stored if an operator has removed an agent. */
export const removalReason = 'removed by hand'

/** True if trusting the agent again lifts the restraint. A restraint because of evidence stays. */
export function isRemoval({ untilMs, reason }: Restraint): boolean {
  return untilMs === undefined && reason.startsWith('removed ')
}

const againMs = 5000

export const revokedAgentsForm: DocumentForm<AgentId, string> = {
  path: 'revoked-agents.json',
  decode: readRevoked,
  encode: (entries) => ({ revoked: entries.map(([agent, reason]) => ({ agent, reason })) }),
}

export interface RevokedAgents extends Disposable {
  /** Resolves when no write is in progress. One that has failed is repeated later. */
  settled(): Promise<void>
  /** Resolves when it is on disk whether this agent is revoked. Rejects if that cannot be written. */
  keep(agent: AgentId): Promise<void>
  /** Applies what other processes have revoked or lifted. */
  refresh(): void
}

/** Restores the restraints, and stores each change. Throws `NODE_HOME` if the list is damaged. */
export async function keepRevokedAgents(
  guard: Guard,
  home: Store,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Promise<RevokedAgents> {
  const document = await SharedDocument.open(home, revokedAgentsForm)
  const { restraints } = guard
  for (const [agent, reason] of document.entries) restraints.put(agent, 'block', undefined, reason)
  let written = restraints.lastingRevision
  let isReading = false
  const writing = new Map<Promise<unknown>, AgentId>()
  /** Agents whose last change is in force, but could not be written. */
  const unkept = new Set<AgentId>()
  let again: Timer | undefined
  let isClosed = false
  const store = async (agent: AgentId) => {
    unkept.delete(agent)
    const restraint = restraints.get(agent)
    try {
      if (isLasting(restraint)) await document.put(agent, restraint.reason)
      else await document.remove(agent).durable
    } catch (error) {
      unkept.add(agent)
      if (!isClosed) again ??= choreClock(clock).setTimer(againMs, writeAgain)
      throw error
    }
  }
  const write = (agent: AgentId) => {
    const kept = store(agent)
    writing.set(kept, agent)
    void kept
      .catch((error) =>
        logger.log('error', 'revocation-not-kept', { reason: describeError(error) }),
      )
      .finally(() => writing.delete(kept))
  }
  const writeAgain = () => {
    again = undefined
    for (const agent of [...unkept]) write(agent)
  }
  const watching = guard.watch(() => {
    if (isReading || restraints.lastingRevision === written) return
    written = restraints.lastingRevision
    const revoked = new Set(restraints.list().flatMap((one) => (isLasting(one) ? one.agent : [])))
    for (const agent of new Set([...revoked, ...document.entries.keys()]))
      if (revoked.has(agent) !== document.entries.has(agent)) write(agent)
  })
  const refresh = () => {
    isReading = true
    for (const [agent] of document.refresh()) {
      const reason = document.entries.get(agent)
      if (reason !== undefined) restraints.put(agent, 'block', undefined, reason)
      else if (isLasting(restraints.get(agent))) restraints.lift(agent)
    }
    isReading = false
    written = restraints.lastingRevision
  }
  const settled = async () => void (await Promise.allSettled(writing.keys()))
  const keep = async (agent: AgentId) => {
    await settled()
    if (unkept.has(agent)) write(agent)
    // The timer or another caller may have begun the write.
    await [...writing].findLast(([, one]) => one === agent)?.[0]
  }
  const dispose = () => {
    isClosed = true
    again?.cancel()
    watching[Symbol.dispose]()
    writeAgain()
  }
  return { settled, keep, refresh, [Symbol.dispose]: dispose }
}

function isLasting(restraint: Restraint | undefined): restraint is Restraint {
  return restraint !== undefined && restraint.untilMs === undefined
}

function readRevoked(value: unknown): [AgentId, string][] {
  try {
    const { revoked } = value as { revoked: { agent: string; reason: string }[] }
    return revoked.map(({ agent, reason }) => {
      const parsed = parseAgentId(agent)
      if (!parsed.ok) throw new Error(parsed.fault)
      return [parsed.value, String(reason)]
    })
  } catch (cause) {
    const message = `${revokedAgentsForm.path} is damaged; restore it, or delete it to lift every revocation`
    throw new NodeError('NODE_HOME', message, { cause, kind: 'usage' })
  }
}
