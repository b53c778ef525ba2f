// Agents in this process that trust each other, for what is measured of the fabric.

import { createAgent, type NodeAgent } from '@myelin/node'

let doors = 0

/** The first one has a session with each of the others, over memory unless an address is given. */
export async function agentsAround(
  count: number,
  { listen, homeOf }: { listen?: string; homeOf?: (name: string) => string } = {},
): Promise<readonly [NodeAgent, ...NodeAgent[]]> {
  doors += 1
  const open = (name: string, addresses: readonly string[] = []) =>
    createAgent({
      name,
      listen: [...addresses],
      ...(homeOf !== undefined && { home: homeOf(name) }),
    })
  const first = await open('first', [listen ?? `/memory/bench-fabric-${doors}`])
  const others: NodeAgent[] = []
  for (let i = 1; i <= count; i += 1) {
    const other = await open(`other-${i}`)
    await other.join(await first.invite({ roles: ['member'] }), { roles: ['member'] })
    others.push(other)
  }
  return [first, ...others]
}

export async function closeAgents(agents: readonly NodeAgent[]): Promise<void> {
  await Promise.all(agents.map((agent) => agent.close({ drainMs: 0 })))
}
