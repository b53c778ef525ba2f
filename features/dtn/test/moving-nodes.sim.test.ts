// Twelve nodes walk about a field and have contact while they are near; nobody ever reaches everybody. All strategies
// see the same walks and the same bundles.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import {
  type BundleNode,
  type Endpoint,
  epidemicRouter,
  prophetRouter,
  type Router,
  sprayAndWaitRouter,
  staticRouter,
} from '../src/index.ts'
import { contact, nodeOn, note } from './contacts.ts'

const field = { sizeM: 1000, reachM: 120, speedM: 15 } as const
const nodes = 12
const bundles = 40
const steps = 240
const stepMs = 10_000

interface Outcome {
  readonly delivered: number
  readonly twice: number
  /** Bundles that went over links, for each that arrived. */
  readonly cost: number
}

test('every strategy delivers nothing twice, and each has the strength that it is known for', async () => {
  const outcome = {
    direct: await walk(() => staticRouter()),
    epidemic: await walk(epidemicRouter),
    spray: await walk(() => sprayAndWaitRouter({ copies: 6 })),
    prophet: await walk(() => prophetRouter({ encounterMs: 300_000 })),
  }
  const text = JSON.stringify(outcome)
  for (const { twice } of Object.values(outcome)) assert.equal(twice, 0, text)
  const { direct, epidemic, spray, prophet } = outcome
  assert.ok(epidemic.delivered === bundles, text)
  for (const one of [spray, prophet]) {
    assert.ok(one.delivered > direct.delivered, text)
    assert.ok(one.cost < epidemic.cost, text)
  }
  assert.equal(direct.cost, 1, text)
})

async function walk(router: () => Router): Promise<Outcome> {
  const random = new SeededRandom('moving-nodes')
  const clock = new VirtualClock()
  const walkers = Array.from({ length: nodes }, (_, i) => ({
    node: nodeOn(clock, `n${i}`, { router: router() }),
    x: random.between(0, field.sizeM - 1),
    y: random.between(0, field.sizeM - 1),
    heading: random.between(0, 360 - 1),
  }))
  const arrived = new Map<string, number>()
  for (const { node } of walkers) {
    node.serve(`${node.node}mail` as Endpoint, ({ id }) => {
      arrived.set(id, (arrived.get(id) ?? 0) + 1)
    })
  }
  const contacts = new Map<string, Disposable>()
  for (let step = 0; step < steps; step += 1) {
    if (step < bundles) {
      const from = random.between(0, nodes - 1)
      const to = (from + 1 + random.between(0, nodes - 1 - 1)) % nodes
      await walkers[from]?.node.send(note('x', `dtn://n${to}/mail`))
    }
    for (const walker of walkers) {
      walker.heading += random.between(0, 60 - 1) - 30
      const angle = (walker.heading * Math.PI) / 180
      walker.x = within(walker.x + Math.cos(angle) * field.speedM * 2)
      walker.y = within(walker.y + Math.sin(angle) * field.speedM * 2)
    }
    for (const [i, a] of walkers.entries()) {
      for (const [k, b] of walkers.slice(0, i).entries()) {
        meet(contacts, `${i} ${k}`, a, b)
      }
    }
    await clock.advance(stepMs)
  }
  for (const one of contacts.values()) one[Symbol.dispose]()
  const sent = walkers.reduce((sum, { node }) => sum + node.counts.sent, 0)
  return {
    delivered: arrived.size,
    twice: [...arrived.values()].filter((times) => times > 1).length,
    cost: sent / arrived.size,
  }
}

interface Place {
  readonly node: BundleNode
  readonly x: number
  readonly y: number
}

function meet(contacts: Map<string, Disposable>, pair: string, a: Place, b: Place): void {
  const isNear = Math.hypot(a.x - b.x, a.y - b.y) < field.reachM
  const known = contacts.get(pair)
  if (isNear && known === undefined) contacts.set(pair, contact(a.node, b.node))
  if (isNear || known === undefined) return
  known[Symbol.dispose]()
  contacts.delete(pair)
}

/** The edge of the field turns nobody back: they come in again on the other side. */
function within(place: number): number {
  return (place + field.sizeM) % field.sizeM
}
