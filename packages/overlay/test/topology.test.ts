import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { sha256 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import type { Position } from '../src/position.ts'
import { drawGraph, inOrder } from '../src/topology/graph.ts'
import { positionsMax } from '../src/topology/limits.ts'
import { type Graph, type Site, type TopologyShape, topologyShapes } from '../src/topology/ports.ts'
import { prefixTable, routeByName } from '../src/topology/prefix-table.ts'
import { routesOf } from '../src/topology/routes.ts'

const hash = (i: number) => sha256(Uint8Array.of(i >> 8, i & 255))
/** The same in each run: what is measured depends on them. */
const keys = Array.from({ length: 400 }, (_, i) => agentIdOf(hash(i)))
const sitesOf = (names: readonly string[]): readonly Site[] =>
  names.map((name, i) => ({ agent: keys[i] as AgentId, name }))
const plain = (count: number) => sitesOf(Array.from({ length: count }, (_, i) => `worker-${i}`))
const clustered = sitesOf(
  ['acme/east', 'acme/west', 'acme/south', 'other/all'].flatMap((cluster) =>
    [1, 2, 3, 4].map((i) => `${cluster}/${i}`),
  ),
)

/** Goes from one to another, each time by the routes of whoever has the message. */
function walk(shape: TopologyShape, sites: readonly Site[], from: AgentId, to: AgentId): void {
  const ordered = inOrder(sites)
  const graph = drawGraph(shape, ordered)
  let at = from
  for (let steps = 0; at !== to; steps += 1) {
    assert.ok(steps < sites.length, `${shape}: it goes in circles`)
    const route = routesOf(at, ordered, graph).get(to)
    assert.ok(route, `${shape}: no way on from step ${steps}`)
    at = route.by
  }
}

test('each topology of sixteen brings everybody to everybody, and again when any one of them is lost', {
  tags: ['slow'],
}, () => {
  verifies('R014')
  for (const sites of [plain(16), clustered]) {
    for (const shape of topologyShapes) {
      for (const lost of [undefined, ...sites]) {
        const left = sites.filter((site) => site !== lost)
        const ordered = inOrder(left)
        const graph = drawGraph(shape, ordered)
        for (const { agent } of left)
          assert.equal(routesOf(agent, ordered, graph).size, left.length - 1, shape)
      }
      for (const one of sites) for (const other of sites) walk(shape, sites, one.agent, other.agent)
    }
  }
})

test('shapes look as their names say', () => {
  const degrees = (shape: TopologyShape, sites = plain(16)) =>
    drawGraph(shape, inOrder(sites)).map(({ length }) => length)
  assert.deepEqual(new Set(degrees('mesh')), new Set([15]))
  assert.deepEqual(new Set(degrees('ring')), new Set([2]))
  assert.deepEqual(degrees('star'), [15, ...Array(15).fill(1)])
  assert.ok(Math.max(...degrees('hierarchical')) <= 5)
  // Each has three in its cluster; two of each of the four clusters are joined with the six of the others.
  const expected = [...Array(8).fill(3), ...Array(8).fill(9)]
  assert.deepEqual(
    degrees('hybrid', clustered).sort((a, b) => a - b),
    expected,
  )
})

test('a hub stands in the middle while it is there', () => {
  const sites = plain(9)
  const [, , wanted] = sites
  const hubs = ['nobody', 'worker-2']
  assert.equal(inOrder(sites, { hubs })[0], wanted)
  const left = sites.filter((site) => site !== wanted)
  assert.equal(inOrder(left, { hubs })[0], inOrder(left)[0])
})

test('in a large mesh few sessions lead to everybody in few steps, and a loss touches few', () => {
  const sites = inOrder(plain(400))
  const graph = drawGraph('mesh', sites)
  assert.ok(Math.max(...graph.map(({ length }) => length)) <= 16)
  const steps = [...routesOf(keys[0] as AgentId, sites, graph).values()].map((route) => route.steps)
  assert.ok(Math.max(...steps) <= 5, `${Math.max(...steps)} steps`)
  const linksOf = (all: readonly Site[], drawn: Graph) =>
    new Map(all.map(({ agent }, i) => [agent, drawn[i]?.map((place) => all[place]?.agent).sort()]))
  const left = sites.filter((_, i) => i !== 7)
  const [before, after] = [linksOf(sites, graph), linksOf(left, drawGraph('mesh', left))]
  const changed = left.filter(({ agent }) => `${before.get(agent)}` !== `${after.get(agent)}`)
  assert.ok(changed.length <= 16, `${changed.length} members had to change their sessions`)
})

test('of equal ways the fastest first step is taken', () => {
  const sites = inOrder(plain(6))
  const [self, right, , opposite, , left] = sites.map(({ agent }) => agent) as AgentId[]
  const graph = drawGraph('ring', sites)
  const by = (fast: AgentId | undefined) =>
    routesOf(self as AgentId, sites, graph, {
      roundTripMs: (agent) => (agent === fast ? 1 : 50),
    }).get(opposite as AgentId)?.by
  assert.equal(by(left), left)
  assert.equal(by(right), right)
})

test('whatever the names, every graph is whole and the same for all', async () => {
  const name = fc
    .array(fc.constantFrom('a', 'b', '', 'c'), { minLength: 1, maxLength: 4 })
    .map((parts) => parts.join('/'))
  const names = fc.array(name, { minLength: 1, maxLength: 40 })
  await fc.assert(
    fc.property(names, fc.constantFrom(...topologyShapes), (given, shape) => {
      const sites = sitesOf(given)
      const ordered = inOrder(sites)
      assert.deepEqual(inOrder(sites.toReversed()), ordered)
      const [first] = ordered as [Site]
      const routes = routesOf(first.agent, ordered, drawGraph(shape, ordered))
      assert.equal(routes.size, sites.length - 1)
    }),
  )
})

test('whoever cannot be called is at the edge, where somebody can be called by it', async () => {
  const member = fc.record({
    isHidden: fc.boolean(),
    cluster: fc.constantFrom('', 'a/', 'a/b/', 'c/'),
  })
  const members = fc.array(member, { minLength: 1, maxLength: 40 })
  await fc.assert(
    fc.property(members, fc.constantFrom('star', 'hierarchical'), (given, shape) => {
      const all = [{ isHidden: false, cluster: 'c/' }, ...given]
      const sites = sitesOf(all.map(({ cluster }, i) => `${cluster}${i}`))
      const ordered = inOrder(
        sites.map((site, i) => ({ ...site, isHidden: all[i]?.isHidden === true })),
      )
      const isHidden = (place: number) => ordered[place]?.isHidden === true
      const possible = drawGraph(shape, ordered).map((others, place) =>
        others.filter((other) => !isHidden(place) || !isHidden(other)),
      )
      assert.equal(routesOf((ordered[0] as Site).agent, ordered, possible).size, given.length)
    }),
  )
})

test('a thousand agents in a hierarchy need a few rows by prefix, which lead where the full routes lead', {
  tags: ['slow'],
}, () => {
  verifies('R082')
  const digits = Array.from({ length: 10 }, (_, i) => i)
  const names = digits.flatMap((org) =>
    digits.flatMap((cluster) => digits.map((agent) => `org-${org}/cluster-${cluster}/${agent}`)),
  )
  const large = names.map((name, i) => ({ agent: agentIdOf(hash(i)), name }))
  const sites = inOrder(large)
  const graph = drawGraph('hierarchical', sites)
  // Heads come first in their order.
  const sizes = sites
    .filter((_, i) => i < 50 || i % 10 === 0)
    .map((site) => {
      const routes = routesOf(site.agent, sites, graph)
      const table = prefixTable(sites, routes)
      for (const { agent, name } of sites)
        if (agent !== site.agent)
          assert.equal(routeByName(table, name), routes.get(agent)?.by, name)
      return table.length
    })
  assert.ok(Math.max(...sizes) <= 30, `${Math.max(...sizes)} rows`)
  const mean = sizes.reduce((sum, size) => sum + size, 0) / sizes.length
  assert.ok(mean <= Math.log2(1000), `${mean} rows on average`)
})

test('by place, sessions are short and a message goes about as far as it must', () => {
  verifies('R114')
  const sites = inOrder(plain(200).map((site, i) => ({ ...site, position: anywhereOn(i) })))
  const km = (one: AgentId, other: AgentId) => {
    const [a, b] = [one, other].map((id) => sites.find((site) => site.agent === id)?.position)
    return groundKm(a as Position, b as Position)
  }
  /** Of messages from one to twenty others, in km of the way that they take for each km that they must go. */
  const detour = (shape: TopologyShape) => {
    const graph = drawGraph(shape, sites)
    const ways = sites.slice(1, 21).map(({ agent: to }) => {
      let [at, gone] = [(sites[0] as Site).agent, 0]
      const direct = km(at, to)
      while (at !== to) {
        const next = routesOf(at, sites, graph).get(to)?.by ?? assert.fail()
        gone += km(at, next)
        at = next
      }
      return gone / direct
    })
    return ways.reduce((sum, way) => sum + way, 0) / ways.length
  }
  const [near, anywhere] = [detour('geographic'), detour('mesh')]
  assert.ok(near < 1.6, `${near} times the distance`)
  assert.ok(anywhere > 2 * near, `${anywhere} where sessions lead anywhere`)
})

test('members that do not say where they are go by one that does', () => {
  const sites = inOrder(plain(5).map((site, i) => (i < 3 ? { ...site, position: spot(i) } : site)))
  const routes = routesOf(keys[0] as AgentId, sites, drawGraph('geographic', sites))
  assert.equal(routes.size, 4)
})

/** Places that are spread evenly, and in no order (the R2 sequence). */
const anywhereOn = (i: number) => ({
  latitude: ((i * 0.569_840_29) % 1) * 130 - 60,
  longitude: ((i * 0.754_877_67) % 1) * 360 - 180,
})
const spot = (i: number) => ({ latitude: 10 * i, longitude: 179 - i })

/** The haversine formula, on a globe of 40,000 km around. */
function groundKm(a: Position, b: Position): number {
  const rad = (degrees: number) => (degrees * Math.PI) / 180
  const half = (x: number, y: number) => Math.sin(rad(y - x) / 2) ** 2
  const h =
    half(a.latitude, b.latitude) +
    Math.cos(rad(a.latitude)) * Math.cos(rad(b.latitude)) * half(a.longitude, b.longitude)
  return (2 * 20_000 * Math.asin(Math.sqrt(h))) / Math.PI
}

test('members at one position, or at too many, get the links of a mesh', { tags: ['slow'] }, () => {
  const crowd = plain(200).map((site) => ({ ...site, position: spot(1) }))
  assert.ok(drawGraph('geographic', crowd).every(({ length }) => length >= 2 && length <= 16))
  const madeUp = Array.from({ length: positionsMax + 1 }, (_, i) => {
    return { agent: agentIdOf(hash(i)), name: 'made-up', position: anywhereOn(i) }
  })
  assert.ok(isDeepStrictEqual(drawGraph('geographic', madeUp), drawGraph('mesh', madeUp)))
})
