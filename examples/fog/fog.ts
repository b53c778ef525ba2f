// A city that listens to its own noise: phones measure, a beacon in each quarter asks the phones around it, the cloud asks the
// beacons. All of them are members of one mesh. None of them knows how the others are reached.

import { type CreateAgentOptions, type NodeAgent, reply } from 'myelin'
import type { StatusUpdate } from 'myelin/wire'

export type Shape = NodeAgent['configuration']['mesh']['topology']

export interface City {
  /** Whoever has it is in: `myelin mesh key` prints one. */
  readonly key: string
  readonly topology: Shape
}

export const cloudName = 'city/cloud'
export const beaconName = (quarter: string): string => `city/${quarter}/beacon`

/** `door` is the address of somebody who is there already; empty for the first. */
export function memberOf({ key, topology }: City, name: string, door: string): CreateAgentOptions {
  return {
    name,
    mesh: { isOn: true, admission: 'accept', key, topology, hubs: [cloudName] },
    discovery: { use: ['bootstrap', 'gossip'], bootstrap: door === '' ? [] : [door] },
  }
}

export function measureNoise(phone: NodeAgent, decibels: () => number): Disposable {
  return phone.handle('task-assignment', () => result(decibels()))
}

/** Answers for the phones of its quarter, with their mean. */
export function speakForQuarter(beacon: NodeAgent): Disposable {
  const quarter = beacon.name.slice(0, -'beacon'.length)
  return beacon.handle('task-assignment', async () => {
    const noise = await askNoise(beacon, (name) => name.startsWith(`${quarter}phone`))
    return result([...noise.values()].reduce((sum, one) => sum + one, 0) / noise.size)
  })
}

/** Asks all members whose name fits, wherever they are; what they say by their names. */
export async function askNoise(
  agent: NodeAgent,
  fits: (name: string) => boolean,
): Promise<ReadonlyMap<string, number>> {
  const there = agent.mesh?.members().filter(({ name, state }) => state === 'alive' && fits(name))
  const question = { taskId: 'noise', kind: 'measure', round: 0, parameters: {}, body: noBytes }
  const answers = (there ?? []).map(async ({ agent: id, name }) => {
    const { payload } = await agent.request(id, 'task-assignment', question)
    return [name, (payload as StatusUpdate).metrics?.decibels ?? Number.NaN] as const
  })
  return new Map(await Promise.all(answers))
}

const noBytes = new Uint8Array()

const result = (decibels: number) =>
  reply('status-update', { state: 'done', metrics: { decibels } })
