// Beacon, orchestrator and phones. Work and results travel as mail: whoever sends one need not know whether, when or by
// which way its recipient can be reached.

import type { CreateAgentOptions } from 'myelin'
import type { Agent } from 'myelin/fabric'
import type { AgentId } from 'myelin/identity'
import type { WeightUpdate } from 'myelin/learning'

/** Keeps mail for all that it trusts. */
export const beaconOptions: CreateAgentOptions = { name: 'beacon', relay: { isOn: true } }

/** Phones and orchestrator leave and fetch their mail there. */
export function guestOptions(name: string, beacon: string): CreateAgentOptions {
  return { name, relay: { use: [beacon] } }
}

export interface Round {
  readonly round: number
  readonly weight: number
  readonly phones: readonly AgentId[]
}

/** Asks each phone to improve the weight; resolves with the mean of what comes back, days later if need be. */
export async function trainRound(agent: Agent, { round, weight, phones }: Round): Promise<number> {
  const results = new Map<AgentId, number>()
  const { promise, resolve } = Promise.withResolvers<void>()
  using _ = agent.handle('neural-update', ({ from, payload }) => {
    if (payload.round !== round) return
    results.set(from, weightIn(payload.data))
    if (results.size === phones.length) resolve()
  })
  for (const phone of phones) {
    const task = { taskId: `${round}`, kind: 'train', round, parameters: {}, body: bytesOf(weight) }
    await agent.send(phone, 'task-assignment', task, { receipt: 'none', priority: 'high' })
  }
  await promise
  return [...results.values()].reduce((sum, one) => sum + one, 0) / results.size
}

/** A phone moves the weight half of the way to what it has seen itself. */
export function workAsPhone(agent: Agent, seen: number): Disposable {
  return agent.handle('task-assignment', async ({ from, payload }) => {
    const weight = weightIn(payload.body)
    const { round, taskId } = payload
    const update = {
      model: 'mean',
      taskId,
      round,
      kind: 'weights',
      examples: 1,
      shapes: [[1]],
      data: bytesOf(weight + (seen - weight) / 2),
    } as const
    await agent.send(from, 'neural-update', update, { receipt: 'none' })
  })
}

/** Training for a session: moves the weights half of the way to the mean of what a phone has seen. */
export function learnMean(seen: readonly number[]): (weights: Float32Array) => WeightUpdate {
  const mean = seen.reduce((sum, one) => sum + one, 0) / seen.length
  return (weights) => ({
    weights: weights.map((weight) => weight + (mean - weight) / 2),
    examples: seen.length,
  })
}

function bytesOf(weight: number): Uint8Array {
  const bytes = new Uint8Array(4)
  new DataView(bytes.buffer).setFloat32(0, weight, true)
  return bytes
}

function weightIn(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getFloat32(0, true)
}
