// The entry to attach/, which only a program that attaches loads.

import type { AttachedAgent, AttachOptions } from './attach/attached-agent.ts'

/**
 * Attaches this program to a running agent, such as that of `myelin up`. Without `home`, it is the
 * agent that a command in the current folder means. It never starts an agent.
 *
 * It rejects with `NODE_DAEMON_ABSENT` if none is running after `waitMs`.
 *
 * @example
 * await using agent = await attachAgent()
 */
export async function attachAgent(options: AttachOptions = {}): Promise<AttachedAgent> {
  return await (await import('./attach/attach.ts')).attach(options)
}
