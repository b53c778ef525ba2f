import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import {
  type CarrierPolicy,
  carryTicket,
  createTicket,
  drawCarrier,
  findTicket,
  parseCarrierPolicy,
  proveTicket,
  TicketGate,
} from '@myelin/htx'
import { SeededRandom, verifies } from '@myelin/testkit'

const nowMs = Date.UTC(2026, 0, 1, 12, 30)
const hourMs = 3_600_000

function scene(workBits = 0) {
  const random = new SeededRandom('tickets')
  const pair = X25519KeyPair.generate(random)
  const key = { id: random.fill(new Uint8Array(8)), pair, publicKey: pair.publicKey, workBits }
  const create = () => createTicket(key, { random, nowMs }) as Uint8Array
  return { gate: new TicketGate(() => [key]), create, random }
}

test('a ticket opens the gate once, within an hour of its time', () => {
  verifies('R210')
  const { gate, create } = scene()
  const accepted = [-2, -1, 0, 1, 2].map((hours) => gate.accepts(create(), nowMs + hours * hourMs))
  assert.deepEqual(accepted, [false, true, true, true, false])
  const ticket = create()
  assert.deepEqual(
    [-1, 0, 1].map((hours) => gate.accepts(ticket, nowMs + hours * hourMs)),
    [true, false, false],
  )
})

test('no change of one bit makes a spent ticket valid again', () => {
  verifies('R210')
  const { gate, create } = scene()
  const ticket = create()
  assert.equal(gate.accepts(ticket, nowMs), true)
  // X25519 ignores the last bit of a key (RFC 7748 §5), and the ticket does not cover nonce and padding.
  for (const [at, byte] of ticket.entries())
    assert.equal(gate.accepts(ticket.with(at, byte ^ 0x80), nowMs), false, `${at}`)
})

test('a malformed ticket is refused, and bytes after a whole one are ignored', () => {
  const { gate, create } = scene()
  const ticket = create()
  for (let length = 0; length < 105; length += 1)
    assert.equal(gate.accepts(ticket.subarray(0, length), nowMs), false)
  for (const at of [0, 33, 104])
    assert.equal(gate.accepts(ticket.with(at, (ticket[at] as number) ^ 2), nowMs), false)
  assert.equal(gate.accepts(ticket.slice().fill(0, 1, 33), nowMs), false)
  assert.equal(gate.accepts(concatBytes(ticket, new Uint8Array(500)), nowMs), true)
})

test('tickets have every length from 129 to 169 bytes', () => {
  verifies('R206')
  const { create } = scene()
  const lengths = [...new Set(Array.from({ length: 400 }, () => create().length))]
  assert.deepEqual([Math.min(...lengths), Math.max(...lengths), lengths.length], [129, 169, 41])
})

test('a key can ask for work, which counts for one ticket', async () => {
  verifies('R294')
  const { gate, create } = scene(12)
  const [ticket, other] = [create(), create()]
  assert.equal(gate.keyOf(ticket), undefined)
  await proveTicket(ticket, 12, async () => {})
  other.set(ticket.subarray(41, 73), 41)
  assert.deepEqual([gate.accepts(other, nowMs), gate.accepts(ticket, nowMs)], [false, true])
})

test('a request has its ticket in exactly one place', () => {
  verifies('R206')
  const ticket = scene().create()
  for (const carrier of ['cookie', 'query', 'body'] as const)
    assert.deepEqual(findTicket(carryTicket(ticket, carrier)), ticket)
  const [{ cookie }, { query }] = [carryTicket(ticket, 'cookie'), carryTicket(ticket, 'query')]
  assert.deepEqual(findTicket({ cookie: `a=1; ${cookie}; b=2`, query: 'c=3', body: '' }), ticket)
  assert.equal(findTicket({ cookie, query, body: '' }), undefined)
  assert.equal(findTicket({ cookie: `${cookie}; ${cookie}`, query: '', body: '' }), undefined)
  assert.equal(findTicket({ cookie: `x${cookie}`, query: `x${query}`, body: '' }), undefined)
})

test('the places are drawn by their weights', () => {
  const policy = parseCarrierPolicy('cookie:0.5,query:0.3,body:0.2') as CarrierPolicy
  const { random } = scene()
  const drawn = Array.from({ length: 5_000 }, () => drawCarrier(policy, random))
  for (const [carrier, weight] of policy)
    assert.ok(
      Math.abs(drawn.filter((one) => one === carrier).length / drawn.length - weight) < 0.03,
    )
  for (const text of ['', 'header', 'cookie:0', 'cookie,cookie', 'query:-1'])
    assert.equal(parseCarrierPolicy(text), undefined, text)
})
