// myelin topology: draws the connections between agents.

import { writeFile } from 'node:fs/promises'
import { describeError } from '@myelin/base'
import { agentOptions, CliError, defineCommand, printable, printableReason } from '@myelin/command'
import { shortAgentId } from '@myelin/identity'
import type { ControlMethods, Topology } from '@myelin/node'
import { layout } from '../topology/layout.ts'
import { type SvgNode, svgGraph } from '../topology/svg-graph.ts'
import { drawGraph } from '../topology/terminal-graph.ts'

/** More agents than this would cover each other's names in a terminal. */
const shownMax = 60
const labelMax = 16

export const topology = defineCommand({
  name: 'topology',
  summary: 'Draw the connections between the agents of the mesh.',
  details: [
    'Every member of the mesh is asked for its sessions. "*" marks the agent that you asked, and "?" an agent that is suspected to be down or has no session.',
  ],
  options: {
    svg: {
      kind: 'text',
      value: 'FILE',
      describes: 'Write the picture to an SVG file instead of the terminal.',
    },
    ...agentOptions,
  },
  examples: ['myelin topology', 'myelin topology --svg mesh.svg'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<ControlMethods>(options)
    const found = await control.call('topology', {}, signal)
    const { nodes, links } = graphOf(found)
    if (options.svg !== undefined) await save(options.svg, svgGraph(nodes, links))
    output.result({ ...found, ...(options.svg && { svg: options.svg }) }, function* () {
      if (options.svg === undefined && nodes.length <= shownMax) {
        const columns = Math.min(output.columns ?? 80, 120)
        yield* drawGraph(nodes, links, { columns, rows: Math.round(columns / 4) })
        yield ''
      }
      const where = options.svg === undefined ? '' : `, drawn in ${options.svg}`
      const sessions = links.length === 1 ? '1 session' : `${links.length} sessions`
      yield `agents: ${nodes.length}; ${sessions} between them${where}`
      for (const { name, problem } of found.ways)
        if (problem !== undefined) yield `${name}: ${printableReason(problem)}`
    })
    return 0
  },
})

function graphOf({ self, agents, links }: Topology) {
  const linked = new Set(links.flat())
  // Agents that have left or failed are shown only if another agent still has a session with them.
  const there = agents.filter(
    ({ agent, state }) => linked.has(agent) || (state !== 'left' && state !== 'failed'),
  )
  const named = new Map(there.map(({ agent, name }) => [agent, name]))
  const ids = [...new Set([self.agent, ...named.keys(), ...linked])]
  const index = new Map(ids.map((id, i) => [id, i]))
  const pairs = links.map(([one, other]) => [index.get(one) ?? 0, index.get(other) ?? 0] as const)
  const places = layout(ids.length, pairs)
  const suspects = new Set(there.flatMap((one) => (one.state === 'suspect' ? [one.agent] : [])))
  const nodes = ids.map((id, i): SvgNode => {
    const isSelf = id === self.agent
    const isDoubtful = suspects.has(id) || (!isSelf && !linked.has(id))
    const name = printable((isSelf ? self.name : named.get(id)) || shortAgentId(id), labelMax)
    const sign = isSelf ? '*' : isDoubtful ? '?' : ''
    const kind = isSelf ? 'self' : isDoubtful ? 'doubtful' : 'alive'
    return { label: `${sign}${name}`, title: id, kind, place: places[i] ?? { x: 0.5, y: 0.5 } }
  })
  return { nodes, links: pairs }
}

async function save(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text)
  } catch (cause) {
    throw new CliError(
      'CLI_INPUT',
      `cannot write ${path} (${describeError(cause)}); check the folder`,
      { cause },
    )
  }
}
