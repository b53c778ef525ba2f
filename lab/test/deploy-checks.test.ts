// The checks of the stage deploys see each fault that they are for, and excuse only what a kill explains.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type Charge,
  chargeFaults,
  type EndedOrder,
  endFaults,
  type Span,
  traceFaults,
  unsavedMs,
} from '../faults/deploys/checks.ts'

const rebootMs = 100_000
const order: EndedOrder = {
  customer: 'north',
  id: 'job',
  traceId: 'trace',
  choice: 'approve',
  reply: { state: 'done', report: { outcome: 'delivered' } },
  notesEndedMs: [1000],
}
const call = (atMs: number, key = 'job/charge'): Charge => ({ customer: 'north', key, atMs })
const span = (service: string, language: string, traceId = 'trace'): Span => ({
  service,
  language,
  traceId,
  jobId: 'job',
})
const service = span('service', 'nodejs')
const whole = [service, span('worker', 'nodejs'), span('notes', 'python')]

test('an order has to end as its reviewer has chosen', () => {
  assert.deepEqual(endFaults([order]), [])
  assert.equal(endFaults([{ ...order, reply: { state: 'delayed' } }]).length, 1)
  assert.equal(endFaults([{ ...order, choice: 'reject' }]).length, 1)
})

test('a charge is called again only with its key, after the reboot has interrupted it', () => {
  const count = (...calls: Charge[]): number => chargeFaults([order], calls, rebootMs).length
  const [before, after] = [call(rebootMs - 1), call(rebootMs + 1)]
  assert.equal(count(call(1000)), 0)
  assert.equal(count(before, after), 0)
  assert.equal(count(), 1)
  assert.equal(count(before, call(rebootMs + 1, 'job/bill')), 1)
  assert.equal(count(call(rebootMs - unsavedMs), after), 1)
  assert.equal(count(before, before), 1)
  assert.equal(count(before, after, after), 1)
  assert.equal(chargeFaults([{ ...order, choice: 'reject' }], [before], rebootMs).length, 1)
})

test('an order has one trace, which lacks spans only if the reboot explains that', () => {
  const count = (one: EndedOrder, ...spans: Span[]): number =>
    traceFaults([one], spans, rebootMs).length
  const interrupted = { ...order, notesEndedMs: [rebootMs - 1] }
  assert.equal(count(order, ...whole), 0)
  assert.equal(count(interrupted, service), 0)
  assert.equal(count(interrupted), 1)
  assert.equal(count(order, service), 2)
  assert.equal(count({ ...order, notesEndedMs: [rebootMs - 1, rebootMs + 1] }, service), 2)
  assert.equal(count(interrupted, ...whole, span('notes', 'python', 'another')), 2)
})
