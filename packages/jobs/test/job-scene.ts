// Agents with queues, on real time and in memory, and what tests of jobs do again and again.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { type CreateAgentOptions, createAgent, type Job, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

let scenes = 0

export function scene(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-jobs-'))
  const agents: NodeAgent[] = []
  scenes += 1
  const prefix = `/memory/jobs-${scenes}`
  t.after(async () => {
    await Promise.all(agents.map((agent) => agent.close({ drainMs: 0 })))
    rmSync(folder, { recursive: true, force: true })
  })
  const boot = async (name: string, options: CreateAgentOptions = {}) => {
    const agent = await createAgent({ name, listen: [`${prefix}-${name}`], ...options })
    agents.push(agent)
    return agent
  }
  return {
    folder,
    boot,
    /** The same name gives the same agent again. */
    bootAtHome: (name: string, options: CreateAgentOptions = {}) =>
      boot(name, { home: join(folder, name), ...options }),
    /** An agent that has joined the host, and does not listen. */
    guestOf: async (
      host: NodeAgent,
      name: string,
      { roles, ...options }: CreateAgentOptions & { roles?: string[] } = {},
    ) => {
      const guest = await boot(name, { listen: [], ...options })
      await guest.join(await host.invite(roles && { roles }))
      return guest
    },
  }
}

export function aborted(signal: AbortSignal): Promise<{ code: string }> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(signal.reason)
    signal.addEventListener('abort', () => resolve(signal.reason))
  })
}

export async function reaches(job: Job, state: string, attempt?: number): Promise<void> {
  const holds = async () => {
    const status = await job.status()
    return status.state === state && status.attempt === (attempt ?? status.attempt)
  }
  await eventually(holds, { what: `the state ${state}` })
}

export async function served(agent: NodeAgent, count: number, at?: string): Promise<void> {
  const holds = async () => (await agent.jobs.queues({ at }))[0]?.workers.length === count
  await eventually(holds, { what: `${count} workers` })
}
