// Places the nodes of a graph: those that are linked attract each other, and all others keep apart. This is the method of
// Fruchterman and Reingold ("Graph drawing by force-directed placement", 1991). Pure.

export interface Place {
  x: number
  y: number
}

type Links = readonly (readonly [number, number])[]

const rounds = 120

/** Returns places from 0 to 1. Nodes start from where they were, so the picture stays familiar. */
export function layOut(before: readonly (Place | undefined)[], links: Links): Place[] {
  const nodes = before.map((place, at) => {
    const angle = (at / before.length) * 2 * Math.PI
    return { ...(place ?? { x: 0.5 + 0.4 * Math.cos(angle), y: 0.5 + 0.4 * Math.sin(angle) }) }
  })
  for (let round = 0; round < rounds; round += 1) move(nodes, links, 0.1 * (1 - round / rounds))
  for (const axis of ['x', 'y'] as const) {
    const values = nodes.map((node) => node[axis])
    const [low, high] = [Math.min(...values), Math.max(...values)]
    for (const node of nodes)
      node[axis] = high - low < 0.001 ? 0.5 : (node[axis] - low) / (high - low)
  }
  return nodes
}

function move(nodes: readonly Place[], links: Links, stepMax: number): void {
  const apart = Math.sqrt(1 / nodes.length)
  const forces = nodes.map(() => ({ x: 0, y: 0 }))
  const push = (a: number, b: number, strength: (distance: number) => number): void => {
    const [one, other] = [nodes[a] as Place, nodes[b] as Place]
    const [dx, dy] = [one.x - other.x, one.y - other.y]
    const distance = Math.max(0.001, Math.hypot(dx, dy))
    const force = strength(distance) / distance
    const [pushed, pulled] = [forces[a] as Place, forces[b] as Place]
    pushed.x += dx * force
    pushed.y += dy * force
    pulled.x -= dx * force
    pulled.y -= dy * force
  }
  for (let a = 0; a < nodes.length; a += 1)
    for (let b = 0; b < a; b += 1) push(a, b, (distance) => apart ** 2 / distance)
  for (const [a, b] of links) push(a, b, (distance) => -(distance ** 2) / apart)
  for (const [at, node] of nodes.entries()) {
    const { x, y } = forces[at] as Place
    const length = Math.max(0.001, Math.hypot(x, y))
    node.x += (x / length) * Math.min(length, stepMax)
    node.y += (y / length) * Math.min(length, stepMax)
  }
}
