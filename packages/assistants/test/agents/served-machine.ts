// An agent in this process whose features are served as in a daemon.

import type { TestContext } from 'node:test'
import { assistants } from '@myelin/assistants/feature'
import type { LocalService } from '@myelin/assistants/http'
import { systemClock } from '@myelin/base/system'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { freePort } from '@myelin/testkit'
import { featureDaemon } from '../../../node/src/daemon/feature-daemon.ts'
import { runnerOf } from '../../../node/src/features/agent-features.ts'

export interface Machine {
  readonly agent: NodeAgent
  readonly local: LocalService
}

export async function openMachine(
  t: Pick<TestContext, 'after'>,
  options: CreateAgentOptions = {},
): Promise<Machine> {
  // With a port of its own, no test meets connections that are left from the one before.
  const agent = await createAgent({
    name: 'laptop',
    http: { port: await freePort() },
    ...options,
  })
  const runner = runnerOf(agent)
  const services = await runner.serve({
    ...featureDaemon(agent, systemClock),
    started: Promise.resolve(),
  })
  t.after(async () => {
    await services[Symbol.asyncDispose]()
    await agent.close({ drainMs: 0 })
  })
  return { agent, local: runner.slotOf(assistants).service as LocalService }
}
