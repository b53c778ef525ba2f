import assert from 'node:assert/strict'
import { test } from 'node:test'
import { XWingKeyPair } from '@myelin/crypto'
import { SeededRandom, verifies } from '@myelin/testkit'
import { decodeCommand, encodeCommand } from '../src/command.ts'
import { DelayLine } from '../src/delay-line.ts'
import { answerHop, callHop, type HopAnswer } from '../src/hop-keys.ts'
import { HopLayers, padCell } from '../src/layer.ts'
import { OnionRoute } from '../src/route.ts'

const random = new SeededRandom('onion')
const bytes = (length: number) => random.fill(new Uint8Array(length))

interface Hop {
  readonly relay: Uint8Array
  readonly pair: XWingKeyPair
  layers?: HopLayers
}

const newHop = (): Hop => ({ relay: bytes(32), pair: XWingKeyPair.fromSeed(bytes(32)) })

/** Both sides of the key exchange with the agent at the end of a route. */
function extend(route: OnionRoute, hop: Hop): HopAnswer {
  const terms = { place: route.length, delayMs: 0 }
  const call = callHop({ relay: hop.relay, sealKey: hop.pair.publicKey }, terms, random)
  assert.ok(call !== undefined)
  const answered = answerHop(call.request, hop.relay, () => hop.pair, random)
  assert.ok(answered.ok)
  const keys = call.finish(answered.value.answer)
  assert.ok(keys.ok)
  route.add(keys.value)
  hop.layers = new HopLayers(answered.value.keys, terms.place)
  return answered.value
}

function routeOver(hops: readonly Hop[]): OnionRoute {
  const route = new OnionRoute(random)
  for (const hop of hops) extend(route, hop)
  return route
}

/** Lets each agent open its layer, up to the one that finds something for itself. */
function carry(cell: Uint8Array, hops: readonly Hop[]) {
  let passing = cell
  for (const [place, { layers }] of hops.entries()) {
    const opened = layers?.forward.open(passing)
    if (opened === undefined) return { place, command: undefined }
    if (opened.isHere) return { place, command: decodeCommand(opened.content) }
    passing = padCell(opened.content, random)
  }
  return undefined
}

test('a command reaches the agent for which it is, and its answer the caller', () => {
  verifies('R270', 'R272')
  const hops = [newHop(), newHop(), newHop()]
  const route = routeOver(hops)
  for (const [place, { layers }] of hops.entries()) {
    const data = bytes(100 * place)
    const arrived = carry(route.seal({ kind: 'data', data }, place), hops)
    assert.deepEqual(arrived, { place, command: { kind: 'data', data } })
    const content = encodeCommand({ kind: 'data', data }, place)
    let cell = layers?.backward.seal({ isHere: true, content }) as Uint8Array
    for (const before of hops.slice(0, place).reverse())
      cell = before.layers?.backward.seal({ isHere: false, content: cell }) as Uint8Array
    assert.deepEqual(route.open(padCell(cell, random)), { place, kind: 'data', data })
  }
})

test('all cells have one length, and none has anything in common with the one before', () => {
  verifies('R252', 'R271')
  const hops = [newHop(), newHop(), newHop()]
  const cell = routeOver(hops).seal({ kind: 'data', data: new Uint8Array(1900) })
  const seen = [cell]
  for (const { layers } of hops.slice(0, 2)) {
    const opened = layers?.forward.open(seen.at(-1) as Uint8Array)
    assert.equal(opened?.isHere, false)
    seen.push(padCell(opened?.content as Uint8Array, random))
  }
  assert.deepEqual(
    seen.map(({ length }) => length),
    [2048, 2048, 2048],
  )
  // Equal bytes at equal or shifted places occur by chance: one in 256.
  for (const shift of [0, 1, 16, 17])
    for (const [a, b] of [
      [0, 1],
      [1, 2],
      [0, 2],
    ] as const) {
      const equal = seen[a]?.filter((byte, i) => byte === seen[b]?.[i - shift]).length ?? 0
      assert.ok(equal < 30, `${equal} equal bytes between cells ${a} and ${b}`)
    }
})

test('a cell that was changed, repeated or left out is refused', () => {
  verifies('R252')
  const hops = [newHop(), newHop(), newHop()]
  const [first] = hops as [Hop]
  const route = routeOver(hops)
  const command = { kind: 'data', data: bytes(10) } as const
  const changed = route.seal(command)
  changed[1000] = (changed[1000] as number) ^ 1
  assert.equal(first.layers?.forward.open(changed), undefined)
  const second = route.seal(command)
  assert.ok(first.layers?.forward.open(second))
  assert.equal(first.layers?.forward.open(second), undefined)
})

test('only the agent that owns the key in its record can answer for itself', () => {
  const [hop, other] = [newHop(), newHop()]
  const terms = { place: 0, delayMs: 0 }
  const call = callHop({ relay: hop.relay, sealKey: hop.pair.publicKey }, terms, random)
  assert.ok(call !== undefined)
  const wrongKey = answerHop(call.request, hop.relay, () => other.pair, random)
  assert.ok(wrongKey.ok)
  assert.deepEqual(call.finish(wrongKey.value.answer), { ok: false, fault: 'hop_unconfirmed' })
  assert.deepEqual(
    answerHop(call.request, hop.relay, () => undefined, random),
    {
      ok: false,
      fault: 'hop_key_unknown',
    },
  )
  assert.equal(answerHop(bytes(100), hop.relay, () => hop.pair, random).ok, false)
})

test('cells are held back for random times, and leave in order', () => {
  verifies('R271')
  const line = new DelayLine(20, random)
  const waits = Array.from({ length: 2000 }, (_, i) => line.next(1000 * i))
  const mean = waits.reduce((sum, wait) => sum + wait, 0) / waits.length
  assert.ok(mean > 17 && mean < 23, `the mean is ${mean} ms`)
  // Exponential times have a standard deviation as large as their mean.
  const variance = waits.reduce((sum, wait) => sum + (wait - mean) ** 2, 0) / waits.length
  assert.ok(Math.abs(Math.sqrt(variance) / mean - 1) < 0.15)
  const burst = new DelayLine(20, random)
  const leaving = Array.from({ length: 100 }, () => burst.next(0))
  assert.deepEqual(
    leaving,
    [...leaving].sort((a, b) => a - b),
  )
  assert.equal(new DelayLine(0, random).next(5), 0)
})
