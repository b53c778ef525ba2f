import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import type { Clock } from '@myelin/base'
import { begin } from '../src/calls/flow.ts'
import { FlowPages } from '../src/calls/flow-pages.ts'

const slow = { tags: ['slow'] }
const clock = { setTimer: (_: number, late: () => void) => setImmediate(late) } as unknown as Clock
const never = new Promise(() => {})

/** A method that awaits promises, throws errors, and gives all else. */
const giving =
  (...values: unknown[]) =>
  async () =>
    (async function* () {
      for (const value of values) {
        if (value instanceof Error) throw value
        yield value
      }
    })()

test('a page has 256 KiB or one value, and none is lost between pages', slow, async () => {
  const pages = new FlowPages(clock)
  await pages.open(1, giving(...[100, 101, 102, 300, 1].map((kib) => 'a'.repeat(1024 * kib))))
  for (const sizes of [[100, 101], [102], [300], [1]]) {
    const { items, isLast } = await pages.next(1)
    assert.deepEqual([items.map((one) => `${one}`.length / 1024), isLast], [sizes, sizes[0] === 1])
  }
  await assert.rejects(pages.next(1), /not open/)
})

test('large numbers keep their form in a page', slow, async () => {
  const pages = new FlowPages(clock)
  await pages.open(1, giving(2 ** 53, [1e21], { small: 0.5 }))
  const { items } = await pages.next(1)
  assert.equal(JSON.stringify(items), '[9.007199254740992e+15,[1e+21],{"small":0.5}]')
})

test('values wait neither for a later one nor behind a failure', slow, async () => {
  const [pages, later] = [new FlowPages(clock), Promise.withResolvers()]
  await pages.open(1, giving(1, undefined, later.promise, new Error('late')))
  assert.deepEqual(await pages.next(1), { items: [1, null], isLast: false })
  later.resolve(3)
  assert.deepEqual(await pages.next(1), { items: [3], isLast: false })
  await assert.rejects(pages.next(1), /late/)
})

test('a connection has 16 flows, and one that fails at once takes no place', slow, async () => {
  const pages = new FlowPages(clock)
  await assert.rejects(pages.open(0, giving(new Error('early'))), /early/)
  for (let flow = 0; flow < 16; flow += 1) await pages.open(flow, giving(never))
  await assert.rejects(pages.open(0, giving()), /open already/)
  await assert.rejects(pages.open(16, giving()), /at most 16/)
  const waiting = pages.next(15)
  pages.closeAll(new Error('gone'))
  await assert.rejects(waiting, /gone/)
})

for (const moment of ['begins', 'is read'])
  test(
    `a flow that is closed while it ${moment} leaves the next one with its number`,
    slow,
    async () => {
      const pages = new FlowPages(clock)
      if (moment === 'is read') await pages.open(1, giving(never))
      const closed = moment === 'is read' ? pages.next(1) : pages.open(1, () => turn())
      pages.close(1)
      await Promise.all([assert.rejects(closed), pages.open(1, async () => 'next')])
      assert.deepEqual(await pages.next(1), { items: ['next'], isLast: true })
    },
  )

test('a reader that leaves does not wait for a method that ignores its signal', slow, async () => {
  let own: AbortSignal | undefined
  const flow = await begin(undefined, (signal) => {
    own = signal
    return giving(never)()
  })
  const reads = await Promise.all([flow.next(), flow.return(), flow.next()])
  assert.ok(own?.aborted && reads.every(({ done }) => done))
})
