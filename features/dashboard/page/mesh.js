// A picture of the mesh: agents that are connected attract each other, and all others keep apart.

/** @import { MeshPicture } from '@myelin/dashboard' */
/** @import { View } from './view.js' */

import { counted, html } from './view.js'

/** @typedef {{ x: number, y: number }} Place */

const width = 320
const height = 220
const margin = 24
/** More names than this would cover each other. */
const namesMax = 24
/** More agents than this would slow down the browser. */
const agentsMax = 150
const rounds = 120

/** @type {Map<string, Place>} */
let places = new Map()
let placedFor = ''

/** @param {{ view: View }} props */
export function Mesh({ view }) {
  const { mesh } = view.news
  if (mesh === undefined) return null
  const { agents, links } = graphOf(mesh)
  if (agents.length < 2) return null
  const shown = agents.slice(0, agentsMax)
  place(
    shown.map(({ id }) => id),
    links,
  )
  /** @param {string} id */
  const at = (id) => places.get(id) ?? { x: 0, y: 0 }
  const title = `${counted(agents.length, 'agent')}, ${counted(links.length, 'session')}`
  return html`<section aria-labelledby="mesh">
    <h2 id="mesh">Mesh</h2>
    <svg class="mesh" viewBox=${`0 0 ${width} ${height}`} role="img" aria-label=${title}>
      ${links
        .filter((link) => link.every((id) => places.has(id)))
        .map(([one, other]) => {
          const [from, to] = [at(one), at(other)]
          return html`<line key=${one + other} x1=${from.x} y1=${from.y} x2=${to.x} y2=${to.y} />`
        })}
      ${shown.map(({ id, name, kind }) => {
        const { x, y } = at(id)
        return html`<g key=${id} class=${kind}>
          <title>${name || id}</title>
          <circle cx=${x} cy=${y} r=${kind === 'self' ? 7 : 5} />
          ${shown.length <= namesMax && html`<text x=${x} y=${y + 16}>${name || id.slice(-6)}</text>`}
        </g>`
      })}
    </svg>
    <p class="quiet">${title}</p>
  </section>`
}

/** @param {MeshPicture} mesh */
function graphOf({ self, agents, links }) {
  const linked = new Set(links.flat())
  const others = agents
    .filter(({ agent, state }) => linked.has(agent) || (state !== 'left' && state !== 'failed'))
    .map(({ agent, name }) => ({ id: agent, name, kind: linked.has(agent) ? 'alive' : 'apart' }))
  const known = new Set([self.agent, ...others.map(({ id }) => id)])
  const unknown = [...linked].filter((id) => !known.has(id))
  return {
    agents: [
      { id: self.agent, name: self.name, kind: 'self' },
      ...others,
      ...unknown.map((id) => ({ id, name: '', kind: 'alive' })),
    ],
    links,
  }
}

/**
 * Moves the agents to their places if the mesh has changed. They start from where they were, so the
 * picture stays familiar.
 *
 * @param {readonly string[]} ids
 * @param {MeshPicture['links']} links
 */
function place(ids, links) {
  const wanted = JSON.stringify([ids, links])
  if (wanted === placedFor) return
  placedFor = wanted
  const nodes = ids.map((id, i) => {
    const angle = (i / ids.length) * 2 * Math.PI
    const old = places.get(id)
    if (old !== undefined) return { x: old.x / width, y: old.y / height }
    return { x: 0.5 + 0.4 * Math.cos(angle), y: 0.5 + 0.4 * Math.sin(angle) }
  })
  const index = new Map(ids.map((id, i) => [id, i]))
  const pairs = links.flatMap(([one, other]) => {
    const [a, b] = [index.get(one), index.get(other)]
    return a === undefined || b === undefined ? [] : [/** @type {const} */ ([a, b])]
  })
  const apart = Math.sqrt(1 / ids.length)
  for (let round = 0; round < rounds; round += 1)
    move(nodes, pairs, apart, 0.1 * (1 - round / rounds))
  places = new Map(ids.map((id, i) => [id, /** @type {Place} */ (nodes[i])]))
  fill(places)
}

/**
 * One round of the method of Fruchterman and Reingold ("Graph drawing by force-directed placement",
 * 1991), in which no agent moves further than `stepMax`.
 *
 * @param {Place[]} nodes
 * @param {readonly (readonly [number, number])[]} pairs
 * @param {number} apart
 * @param {number} stepMax
 */
function move(nodes, pairs, apart, stepMax) {
  const forces = nodes.map(() => ({ x: 0, y: 0 }))
  /**
   * @param {number} a
   * @param {number} b
   * @param {(distance: number) => number} strength
   */
  const push = (a, b, strength) => {
    const [one, other] = [/** @type {Place} */ (nodes[a]), /** @type {Place} */ (nodes[b])]
    const [dx, dy] = [one.x - other.x, one.y - other.y]
    const distance = Math.max(0.001, Math.hypot(dx, dy))
    const force = strength(distance) / distance
    for (const [i, sign] of /** @type {const} */ ([
      [a, 1],
      [b, -1],
    ])) {
      const sum = /** @type {Place} */ (forces[i])
      sum.x += sign * dx * force
      sum.y += sign * dy * force
    }
  }
  for (let a = 0; a < nodes.length; a += 1)
    for (let b = 0; b < a; b += 1) push(a, b, (distance) => apart ** 2 / distance)
  for (const [a, b] of pairs) push(a, b, (distance) => -(distance ** 2) / apart)
  for (const [i, node] of nodes.entries()) {
    const { x, y } = /** @type {Place} */ (forces[i])
    const length = Math.max(0.001, Math.hypot(x, y))
    node.x += (x / length) * Math.min(length, stepMax)
    node.y += (y / length) * Math.min(length, stepMax)
  }
}

/**
 * Stretches the picture to its frame.
 *
 * @param {Map<string, Place>} all
 */
function fill(all) {
  for (const [axis, size] of /** @type {const} */ ([
    ['x', width],
    ['y', height],
  ])) {
    const values = [...all.values()].map((one) => one[axis])
    const [low, high] = [Math.min(...values), Math.max(...values)]
    for (const one of all.values())
      one[axis] =
        high - low < 0.001
          ? size / 2
          : margin + ((one[axis] - low) / (high - low)) * (size - 2 * margin)
  }
}
