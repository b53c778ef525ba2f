// Agents that trust each other, and members among them that do not keep to the protocol.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { type GossipOptions, weightsToBytes } from '@myelin/learning'
import { createAgent, type NodeAgent } from '@myelin/node'
import { patientMs } from '@myelin/testkit'
import type { Coordination } from '@myelin/wire'

/** Waits that no test reaches, unless it shortens them. */
export const patient = { waitMs: patientMs(120_000), timeoutMs: patientMs(120_000) }

export interface Members extends AsyncDisposable {
  readonly agents: readonly NodeAgent[]
  readonly members: readonly string[]
}

export async function startMembers(count: number, address?: string): Promise<Members> {
  const stack = new AsyncDisposableStack()
  const agents: NodeAgent[] = []
  for (let at = 0; at < count; at += 1) {
    const listen = [address ?? `/memory/${randomUUID()}`]
    const agent = stack.use(await createAgent({ name: `member-${at}`, listen }))
    for (const other of agents)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  const members = agents.map(({ id }) => id)
  return { agents, members, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

/** Answers each request for a model as `lie` says, and claims to have finished. */
export function lieAs(
  agent: NodeAgent,
  lie: (from: string, term: number) => { readonly weights: Float32Array; readonly term?: number },
): Disposable {
  return agent.handle('coordination', ({ from, payload }): Coordination => {
    if (payload.action !== 'gossip-model') return payload
    const { weights, term = payload.term! } = lie(from, payload.term!)
    return { action: payload.action, term, body: weightsToBytes(weights) }
  })
}

/** Moves the weights half of the way to a goal, which is a step of gradient descent on the squared distance. */
export function towards(...goal: number[]): GossipOptions['train'] {
  return (weights) => weights.map((one, at) => (one + goal[at]!) / 2)
}

export function assertNear(
  actual: ArrayLike<number>,
  expected: ArrayLike<number>,
  by: number,
): void {
  assert.equal(actual.length, expected.length)
  for (let at = 0; at < actual.length; at += 1) {
    if (!(Math.abs(actual[at]! - expected[at]!) <= by))
      assert.fail(`weight ${at} is ${actual[at]}, not within ${by} of ${expected[at]}`)
  }
}
