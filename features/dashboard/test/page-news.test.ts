// What pages are told when looks at the agent are slow, fail or overtake each other.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger, sleep } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { PageNews } from '../src/page-news.ts'
import type { PageSources } from '../src/page-state.ts'

const slow = { tags: ['slow'] }

function newsOf(given: Partial<Record<keyof PageSources, unknown>>, clock = new VirtualClock()) {
  const quiet = {
    hasAssistants: () => false,
    mesh: async () => 'same',
    metrics: () => [],
    work: () => [],
  }
  const news = new PageNews({
    sources: { ...quiet, ...given } as PageSources,
    clock,
    logger: silentLogger,
  })
  const open = () => {
    const lines: Record<string, unknown>[] = []
    const reading = news.read((line) => lines.push(JSON.parse(line)))
    const told = (part: string) => lines.filter((line) => part in line).map((line) => line[part])
    return { told, close: () => reading[Symbol.dispose]() }
  }
  return { clock, news, open }
}

test('pages share their looks and get only changes, but every sum of a metric', slow, async (t) => {
  const mesh = t.mock.fn(async () => 'same')
  const samples = [{ value: 1 }, { value: 2 }]
  const { clock, open } = newsOf({
    mesh,
    metrics: () => ['counter', 'histogram'].map((kind) => ({ name: kind, kind, samples })),
  })
  const first = open()
  await clock.advance(0)
  const second = open()
  await clock.advance(30_000)
  for (const { told, close } of [first, second]) {
    assert.deepEqual(told('mesh'), ['same'])
    assert.deepEqual(told('metrics'), Array(16).fill({ counter: { kind: 'counter', value: 3 } }))
    close()
  }
  assert.deepEqual([mesh.mock.callCount(), clock.timersPending], [3, 0])
})

for (const part of ['mesh', 'sections', 'owner'])
  test(`a page gets "${part}" although the page before it closed during a look`, slow, async () => {
    const clock = new VirtualClock()
    const look = () => sleep(clock, 100).then(() => 'same')
    const owner = { overview: async () => ({ leases: [], owner: await look() }), watch() {} }
    const { open } = newsOf(
      { mesh: look, sections: look, hasAssistants: () => true, human: async () => owner },
      clock,
    )
    open().close()
    await clock.advance(100)
    const { told } = open()
    await clock.advance(60_000)
    assert.deepEqual(told(part), ['same'])
  })

test('a part that fails holds up no other, and is tried again', slow, async (t) => {
  const mesh = t.mock.fn(
    async () => 'back',
    () => Promise.reject(new Error('away')),
    { times: 1 },
  )
  const { clock, open } = newsOf({ mesh })
  const { told } = open()
  await clock.advance(0)
  assert.deepEqual([told('mesh'), told('work')], [[], [[]]])
  await clock.advance(15_000)
  assert.deepEqual(told('mesh'), ['back'])
})

test('a slow look at the console does not undo a later one', slow, async () => {
  const early = Promise.withResolvers()
  const looks = [early.promise, { self: 'later' }]
  const { clock, news, open } = newsOf({ console: { look: async () => looks.shift() } })
  const { told } = open()
  await news.refresh()
  early.resolve({ self: 'earlier' })
  await clock.advance(0)
  assert.deepEqual(told('self'), ['later'])
})

test(
  'assistants that change all the time cost at most 5 %, and their last state is shown',
  slow,
  async () => {
    const clock = new VirtualClock()
    let [changed, changes] = [() => {}, 0]
    const owner = {
      overview: () => sleep(clock, 200).then(() => ({ leases: [], owner: changes })),
      watch(listener: () => void) {
        changed = listener
      },
    }
    const { told } = newsOf({ hasAssistants: () => true, human: async () => owner }, clock).open()
    for (; changes < 400; changes += 1) await clock.advance(100).then(() => changed())
    assert.ok(200 * told('owner').length <= 0.05 * 40_000)
    await clock.advance(5000)
    assert.equal(told('owner').at(-1), 400)
  },
)
