// Finds peers whose key two running agents use, as after a machine was cloned with its home. Each run
// of an agent names itself in its sessions, so two paths to one agent are no clones. Nor is a restart:
// the session of the earlier run answers no ping.

import { type Clock, redactAddresses, withDeadline } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { FeatureHealth } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'

/** An agent that closes still answers while its handlers finish, and its successor may be connected by then. */
export const overlapMsMax = 15_000
const pingMs = 1500
const linesMax = 5

export interface CloneParts {
  readonly fabric: Fabric
  readonly clock: Clock
  nameOf(agent: AgentId): string
}

export async function cloneLines({ fabric, clock, nameOf }: CloneParts): Promise<FeatureHealth[]> {
  const { links } = fabric.internals.works.connections
  const { releases } = fabric.internals.parts.environment
  const runOf = (session: Session) => releases?.runOf(session)
  const hasTwoRuns = (sessions: readonly Session[]) => new Set(sessions.map(runOf)).size > 1
  const answers = (session: Session) =>
    withDeadline(session.ping(), { clock, timeoutMs: pingMs, what: 'the peer' }).then(
      () => [session],
      () => [],
    )
  const lineOf = async (agent: AgentId): Promise<FeatureHealth[]> => {
    const sessions = links
      .all(agent)
      .filter(({ openedMs }) => clock.monotonicMs() - openedMs >= overlapMsMax)
      .map(({ session }) => session)
      .filter((session) => session.isOpen && runOf(session) !== undefined)
    if (!hasTwoRuns(sessions)) return []
    const live = (await Promise.all(sessions.map(answers))).flat()
    if (!hasTwoRuns(live)) return []
    const addresses = [...new Set(live.map((one) => redactAddresses(one.remoteAddress)))]
    const says = `several running agents have the key of ${nameOf(agent)}, so each gets only some of its messages: ${addresses.join(', ')}`
    const hint =
      'stop all but one of them; on a machine that was cloned, move the home away and run: myelin init'
    return [{ about: 'peers', check: 'one-key', state: 'warning', says, mend: hint }]
  }
  const suspects = links.agents.filter((agent) => links.count(agent) > 1)
  return (await Promise.all(suspects.map(lineOf))).flat().slice(0, linesMax)
}
