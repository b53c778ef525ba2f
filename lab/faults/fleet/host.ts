// One process of the fleet, with several agents that all submit or all work.

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AgentId } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { serve } from '../../child.ts'

export interface Start {
  readonly count: number
  readonly jobs: { readonly at: string; readonly keyFile: string }
}

/** What each agent submits. Without `keys`, the jobs have no affinity key. */
export interface Load {
  readonly count: number
  readonly underWay: number
  readonly keys?: number
}

const queue = 'fleet'
const agents: NodeAgent[] = []
let runs = 0

async function submit(
  { jobs }: NodeAgent,
  { count, underWay, keys }: Load,
  first: number,
): Promise<void> {
  let next = first
  const loop = async () => {
    while (next < first + count) {
      const input = next++
      const affinity = keys === undefined ? undefined : `user ${input % keys}`
      const job = await jobs.submit(queue, input, { affinity })
      assert.equal(await job.result({ timeoutMs: 120_000 }), input + 1)
    }
  }
  await Promise.all(Array.from({ length: underWay }, loop))
}

serve({
  async start({ count, jobs }: Start) {
    while (agents.length < count) agents.push(await createAgent({ jobs }))
    return agents.map(({ id }) => id)
  },
  async trust(ids: readonly AgentId[]) {
    for (const { trust } of agents)
      for (const agent of ids)
        await trust.add({ agent, roles: ['member'], source: 'manual', addedMs: 0 })
  },
  async work() {
    const handler = ({ input }: { readonly input: number }) => {
      runs += 1
      return input + 1
    }
    await Promise.all(agents.map(({ jobs }) => jobs.work<number>(queue, handler).ready))
  },
  async awaitWorkers(count: number) {
    while ((await agents[0]?.jobs.queues())?.[0]?.workers.length !== count) await sleep(200)
  },
  submit: (load: Load) =>
    Promise.all(agents.map((agent, at) => submit(agent, load, at * load.count))),
  runs: () => runs,
})
