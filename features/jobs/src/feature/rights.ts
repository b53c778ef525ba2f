// What the roles at this agent allow others to do with the jobs of a queue.

import type { AgentId } from '@myelin/identity'
import type { Answer } from '../steps/run-journal.ts'
import type { JobsHost } from './host.ts'
import { manageType, resourceOf, workType } from './names.ts'

export function maySend(
  { fabric, judge }: JobsHost,
  type: string,
): (agent: AgentId, queue: string) => boolean {
  return (agent, queue) =>
    agent === fabric.id || judge.gateOf(agent)?.maySend(type, resourceOf(queue)) === true
}

/** Whether the workers of this agent run the jobs of that one. */
export function mayGive({ fabric, judge }: JobsHost, agent: AgentId, queue: string): boolean {
  return (
    agent === fabric.id || judge.gateOf(agent)?.hears(workType, resourceOf(queue)) === 'allowed'
  )
}

/** Whether a message to a job counts. Being its submitter gives no right, because the store says who that is. */
export function mayAnswer(
  host: JobsHost,
  queue: string,
  { sender, isNamed, wasAdmitted }: Answer & { readonly sender: AgentId },
): boolean {
  if (!isNamed) return maySend(host, manageType)(sender, queue)
  return wasAdmitted ? !host.judge.isShut(sender) : host.core.admitsNamed(sender)
}
