import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Endpoint, prophetRouter, sprayAndWaitRouter, staticRouter } from '../src/index.ts'
import { decodeNotice, encodeNotice } from '../src/routing/notice.ts'

const bundle = (copies: number) => ({
  source: 'dtn://a/' as Endpoint,
  destination: 'dtn://z/' as Endpoint,
  copies,
})

test('static routes name the next node, and the destination itself needs none', () => {
  const router = staticRouter({
    routes: new Map([['dtn://z/', 'dtn://b/']]),
    otherwise: 'dtn://c/',
  })
  assert.deepEqual(router.share(bundle(1), 'dtn://b/', 0), { give: 1, keep: 0 })
  assert.equal(router.share(bundle(1), 'dtn://c/', 0), undefined)
  assert.deepEqual(router.share(bundle(1), 'dtn://z/', 0), { give: 1, keep: 0 })
})

test('binary spray and wait halves its copies until one is left, which waits', () => {
  const router = sprayAndWaitRouter({ copies: 7 })
  assert.equal(router.copies, 7)
  assert.deepEqual(router.share(bundle(7), 'dtn://b/', 0), { give: 3, keep: 4 })
  assert.equal(router.share(bundle(1), 'dtn://b/', 0), undefined)
  assert.deepEqual(router.share(bundle(1), 'dtn://z/', 0), { give: 1, keep: 0 })
})

test('PRoPHET computes what RFC 6693 says of encounters, aging and transitivity', () => {
  const router = prophetRouter({ encounterMs: 1000, agingMs: 1000 })
  const value = (node: string, nowMs: number) =>
    router.tell(nowMs).find((entry) => entry.node === node)?.value ?? 0
  const near = (actual: number, expected: number) =>
    assert.ok(Math.abs(actual - expected) < 1e-9, `${actual}`)
  // §2.1.2: P_encounter_first; then P + (1 - delta - P) * P_encounter after aging by gamma.
  router.met('dtn://b/', 0)
  near(value('dtn://b/', 0), 0.5)
  router.met('dtn://b/', 1000)
  const aged = 0.5 * 0.999
  const second = aged + (1 - 0.01 - aged) * 0.7
  near(value('dtn://b/', 1000), second)
  // Half the usual time between encounters: half the weight.
  router.met('dtn://b/', 1500)
  const third = second + (1 - 0.01 - second) * 0.35
  near(value('dtn://b/', 1500), third)
  // MAX(P(a,c), P(a,b) * P(b,c) * beta).
  router.learn('dtn://b/', [{ node: 'dtn://z/', value: 0.8 }], 1500)
  near(value('dtn://z/', 1500), third * 0.8 * 0.9)
  assert.deepEqual(router.share(bundle(1), 'dtn://b/', 1500), { give: 1, keep: 1 })
  assert.equal(router.share(bundle(1), 'dtn://c/', 1500), undefined)
})

test('a notice survives its encoding; one that is cut or names no node is refused', () => {
  const told = [{ node: 'dtn://z/', value: 1 }] as const
  const marks = ['12345678', 'abcdefgh']
  const encoded = encodeNotice(marks, told)
  const value = { summary: new Set(marks), predictabilities: [...told] }
  assert.deepEqual(decodeNotice(encoded), { ok: true, value })
  assert.deepEqual(decodeNotice(encoded.subarray(0, 12)), { ok: false, fault: 'notice_form' })
  const endpoint = encodeNotice([], [{ node: 'dtn://z/mail', value: 1 }])
  assert.deepEqual(decodeNotice(endpoint), { ok: false, fault: 'notice_form' })
})
