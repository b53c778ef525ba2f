// The whole mesh: who is connected with whom, and the long work of its agents.

import type { MeshGraph } from '@myelin/dashboard'
import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import { Block, Panel } from '../blocks/block.tsx'
import { state } from '../store.ts'
import { counted, nameOf } from '../words.ts'
import { layOut, type Place } from './force-layout.ts'

const width = 420
const heights = { few: 130, many: 260 }
const fewAgentsMax = 4
const margin = 32
/** More names than this would cover each other. */
const namesMax = 24
/** A picture of two agents says nothing that the list does not. */
const agentsMin = 3

let lastPlaces = new Map<string, Place | undefined>()

export function Mesh(): VNode | null {
  const { graph } = state.news
  return useMemo(
    () => (graph && graph.agents.length >= agentsMin ? pictureOf(graph) : null),
    [graph],
  )
}

function pictureOf({ agents, links, agentCount, linkCount }: MeshGraph): VNode {
  const places = layOut(
    agents.map(({ id }) => lastPlaces.get(id)),
    links,
  )
  lastPlaces = new Map(agents.map(({ id }, at) => [id, places[at]]))
  const size = agents.length <= fewAgentsMax ? 'few' : 'many'
  const height = heights[size]
  const pointOf = (at: number): Place => ({
    x: margin + (places[at]?.x ?? 0) * (width - 2 * margin),
    y: margin + (places[at]?.y ?? 0) * (height - 2 * margin),
  })
  const hasNames = agents.length <= namesMax
  const drawn = agents.length < agentCount ? `; the picture has ${agents.length} of the agents` : ''
  const title = `${counted(agentCount, 'agent')}, ${counted(linkCount, 'session')}${drawn}`
  return (
    <Panel title="Mesh" isHalf>
      <svg class={`mesh ${size}`} viewBox={`0 0 ${width} ${height}`} role="img" aria-label={title}>
        <path
          d={links
            .map(
              (ends) =>
                `M${ends
                  .map(pointOf)
                  .map(({ x, y }) => `${x} ${y}`)
                  .join('L')}`,
            )
            .join('')}
        />
        {agents.map(({ id, name, isLinked }, at) => {
          const { x, y } = pointOf(at)
          return (
            <g key={id} class={at === 0 ? 'self' : isLinked ? undefined : 'apart'}>
              <title>{name || id}</title>
              <circle cx={x} cy={y} r={at === 0 ? 7 : hasNames ? 5 : 3} />
              {hasNames && (
                <text x={x} y={y + 17}>
                  {name || id}
                </text>
              )}
            </g>
          )
        })}
      </svg>
      <p class="quiet">{title}</p>
    </Panel>
  )
}

export function Work(): VNode | null {
  const rows = (state.news.work ?? []).map((one) => ({
    key: `${one.agent} ${one.work}`,
    cells: [one.work, nameOf(one), { progress: one.progress }, { atMs: one.atMs }],
    note: `${one.state === 'busy' ? '' : `${one.state}. `}${one.detail}`,
  }))
  const columns = ['Work', 'Machine', 'Progress', 'Reported']
  return rows.length === 0 ? null : (
    <Block block={{ kind: 'table', id: 'work', title: 'Long work', columns, rows, isHalf: true }} />
  )
}
