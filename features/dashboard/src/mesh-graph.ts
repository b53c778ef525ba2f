// The mesh as the page draws it. Pure.

import type { MeshGraph, MeshPicture } from './page-state.ts'

/** More than these would slow down the browser, and show nothing more. */
const agentsMax = 150
const linksMax = 2000
const idLength = 8

export function graphOf({ self, agents, links }: MeshPicture): MeshGraph {
  const linked = new Set(links.flat())
  const names = new Map([[self.agent, self.name]])
  for (const { agent, name, state } of agents)
    if (linked.has(agent) || (state !== 'left' && state !== 'failed')) names.set(agent, name)
  for (const agent of linked) names.set(agent, names.get(agent) ?? '')
  const shown = [...names].slice(0, agentsMax)
  const places = new Map(shown.map(([agent], place) => [agent, place]))
  const pairs = links.flatMap(([one, other]) => {
    const [from, to] = [places.get(one), places.get(other)]
    return from === undefined || to === undefined ? [] : [[from, to] as const]
  })
  return {
    agents: shown.map(([agent, name]) => ({
      id: agent.slice(-idLength),
      name,
      isLinked: linked.has(agent),
    })),
    links: pairs.slice(0, linksMax),
    agentCount: names.size,
    linkCount: links.length,
  }
}
