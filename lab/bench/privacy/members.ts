// Members of a mesh with a key, in this process or in one of their own.

import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import { systemClock as clock, memoryStore, systemRandom as random } from '@myelin/base/system'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Circuits } from '../../../features/onion/src/feature/circuits.ts'
import { EntryGuards } from '../../../features/onion/src/feature/entry-guards.ts'
import type { RelayAgent, RelayHost } from '../../../features/onion/src/feature/relay-agents.ts'
import { Child } from '../../child.ts'

export interface MemberOptions {
  readonly key: string
  readonly doors: readonly string[]
  /** Whether it carries the routes of others; true by default. */
  readonly isRelay?: boolean
}

export interface FarMember {
  readonly child: Child
  readonly id: NodeAgent['id']
  readonly addresses: readonly string[]
}

export async function createMember({
  key,
  doors,
  isRelay = true,
}: MemberOptions): Promise<NodeAgent> {
  const agent = await createAgent({
    listen: ['/ip4/127.0.0.1/tcp/0'],
    mesh: { isOn: true, admission: 'accept', key },
    onion: { isOn: isRelay },
  })
  agent.mesh?.join(doors)
  return agent
}

export async function startMember(
  opened: AsyncDisposableStack,
  options: MemberOptions,
): Promise<FarMember> {
  const child = opened.use(await Child.start(join(import.meta.dirname, 'member.ts')))
  return { child, ...(await child.ask<Omit<FarMember, 'child'>>('start', options)) }
}

/** What `createAgent` returns has more than its type shows. */
export function hostOf(agent: NodeAgent): RelayHost {
  return agent as unknown as RelayHost
}

/** Routes of an agent that are chosen among these agents alone, without the first agent that it has kept. */
export function circuitsAmong(
  agent: NodeAgent,
  relays: readonly RelayAgent[],
  hops: number,
): Circuits {
  const { draw } = agent.network.onion
  const guards = new EntryGuards({
    store: memoryStore(),
    clock,
    logger: silentLogger,
    isThere: () => true,
  })
  const parts = { clock, random, draw, guards, agent: () => agent, relays: async () => relays }
  return new Circuits({ ...agent.configuration.onion, ...parts, hops })
}
