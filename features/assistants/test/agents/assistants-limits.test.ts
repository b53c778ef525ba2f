// Values at and beyond the limits, from programs and models here and from the disk.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import {
  callAssistant,
  leasesToldMax,
  type Roster,
  readRoster,
  rosterEntriesMax,
} from '@myelin/assistants'
import {
  callTool,
  folderOf,
  openLaptop,
  openLiar,
} from '@myelin/fixtures/assistants/assistants-scene'
import { eventually } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const minute = { forMs: 60_000 }
const refused = { code: 'ASSISTANT_STATE' }
const invalid = { code: 'WIRE_PAYLOAD_INVALID' }
const longTask = '入力の検証を直しています。'.repeat(12)

test('a task is shortened to what a roster holds, and the model is told', async (t) => {
  const { coder, human } = await openLaptop(t)
  assert.match(
    await callTool(coder, 'status', { task: longTask }),
    /Your task was shortened to: 入力.*…$/m,
  )
  const task = (await human.overview()).assistants[0]?.task ?? ''
  assert.equal(Buffer.byteLength(task), 300)
  const overSocket = await callAssistant(coder, 'status', { task: longTask }, t.signal)
  assert.deepEqual(overSocket, await coder.status({ task: longTask }))
  assert.doesNotMatch(
    await callTool(coder, 'status', { task: ' fixing  the parser ' }),
    /shortened/,
  )
})

test('what does not fit is refused at every door, before it is stored', async (t) => {
  const { agent, coder, human } = await openLaptop(t)
  // The second one grows when it is normalised.
  for (const pattern of ['я'.repeat(151), '\u0958'.repeat(100), 'a.ts\nb.ts']) {
    await assert.rejects(callTool(coder, 'lease', { path: pattern }), refused)
    await assert.rejects(callAssistant(coder, 'lease', { pattern, ...minute }, t.signal), refused)
  }
  for (const forMs of [Number.NaN, 0, -1])
    await assert.rejects(coder.lease({ pattern: 'a', forMs }), refused)
  await assert.rejects(coder.send({ to: 'human', text: 'a', subject: 'я'.repeat(101) }), invalid)
  await assert.rejects(human.write({ to: 'coder', text: '' }), invalid)
  for (const wrong of [{ client: '' }, { client: '\u200b' }, { project: 'я'.repeat(101) }])
    await assert.rejects(agent.assistants.join({ name: 'x', client: 'kit', ...wrong }), refused)
  const { leases, assistants, needs } = await human.overview()
  assert.deepEqual([leases, assistants.length, needs], [[], 1, []])
})

test('assistants without a project share their leases, and are told so', async (t) => {
  const { agent } = await openLaptop(t)
  const wish = { name: 'я'.repeat(32), client: 'kit' }
  const [one, two] = await Promise.all([agent.assistants.join(wish), agent.assistants.join(wish)])
  assert.notEqual(one.id, two.id)
  assert.match(
    await callTool(one, 'lease', { path: 'deploy' }),
    /^Reserved\..*You have no project/s,
  )
  assert.equal((await two.lease({ pattern: 'deploy', forMs: 0.5 + 1000 })).isHeld, false)
  await one.release('deploy')
  assert.deepEqual((await two.leases()).leases, [])
})

test('a watcher that throws does not end the process', slow, async (t) => {
  const { coder, human, logged } = await openLaptop(t)
  human.watch(() => assert.fail('a fault of the program'))
  await coder.status({ task: 'a' })
  await eventually(() => logged.some(({ event }) => event === 'assistants-watcher-failed'))
})

test(
  'a machine with more assistants and leases than a roster holds tells a full one',
  slow,
  async (t) => {
    const home = join(folderOf(t), 'laptop')
    const first = await openLaptop(t, { home })
    await first.agent.close({ drainMs: 0 })
    const database = new DatabaseSync(join(home, 'assistants.sqlite'))
    database.exec(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < ${leasesToldMax})
    INSERT INTO lease SELECT 'shop', i || '${'x'.repeat(290)}', '${first.coder.id}', 'coder@laptop', 0, i, 0, ${Date.now() + 600_000} FROM n`)
    database.close()
    const laptop = await openLaptop(t, { home })
    for (let i = 0; i < rosterEntriesMax; i += 1)
      await laptop.agent.assistants.join({ name: `a${i}`, client: 'kit', project: 'я'.repeat(100) })
    const liar = await openLiar(t, laptop)
    await liar.accept()
    await eventually(() => liar.heard.some(({ leases }) => leases.length > 0))
    const told = readRoster(
      laptop.agent.id,
      liar.heard.findLast(({ leases }) => leases.length > 0) as Roster,
    )
    assert.deepEqual(
      [told?.assistants.length, told?.leases.length],
      [rosterEntriesMax, leasesToldMax],
    )
    assert.ok(laptop.logged.some(({ event }) => event === 'roster-shortened'))
  },
)

test('bad rows are set aside and named, and the assistants work', slow, async (t) => {
  const home = join(folderOf(t), 'laptop')
  const first = await openLaptop(t, { home })
  const liar = await openLiar(t, first)
  await liar.accept({ leases: [{}] })
  await liar.agent.close({ drainMs: 0 })
  await first.agent.assistants.join({ name: 'broken', client: 'kit' })
  for (const text of ['Damaged.', 'Whole.']) await first.human.write({ to: 'coder', text })
  await first.agent.close({ drainMs: 0 })
  const path = join(home, 'assistants.sqlite')
  const untilMs = Date.now() + 600_000
  const lease = (project: string, pattern: string, fence: string) =>
    `INSERT INTO lease VALUES ('${project}', '${pattern}', '${first.coder.id}', 'coder@laptop', 0, ${fence}, 0, ${untilMs});`
  const damaged = new DatabaseSync(path)
  damaged.exec(`
    UPDATE seat SET task = '${longTask}' WHERE name = 'coder';
    UPDATE seat SET statement = x'00' WHERE name = 'broken';
    DELETE FROM owner;
    INSERT INTO machine VALUES ('nobody', x'00', 9007199254740992);
    INSERT OR REPLACE INTO fact VALUES ('fence', 9007199254740992);
    UPDATE letter SET parcel = x'c0' WHERE cursor = (SELECT min(cursor) FROM letter WHERE side = 'received');
    UPDATE letter SET hops = 9007199254740992;
    ${lease('', 'a', '1')} ${lease('shop', 'x'.repeat(348), '2')} ${lease('shop', 'b', '9007199254740992')}
    ${lease('shop', 'good', '3')}`)
  damaged.close()

  const { agent, coder, logged } = await openLaptop(t, { home })
  assert.deepEqual(
    (await coder.who()).map(({ address }) => address),
    ['human@laptop'],
  )
  assert.deepEqual(
    (await coder.leases()).leases.map(({ pattern }) => pattern),
    ['good'],
  )
  assert.ok(
    ((await coder.lease({ pattern: 'src', ...minute })).leases[0]?.fence ?? 0) <= Date.now(),
  )
  assert.deepEqual(
    (await coder.inbox()).letters.map(({ subject }) => subject),
    ['Whole.'],
  )
  const named = logged
    .filter(({ event }) => event === 'assistants-row-set-aside')
    .map(({ table }) => table)
  assert.equal(named.sort().join(), 'fact,lease,lease,lease,letter,machine,machine,seat,seat')
  await agent.close({ drainMs: 0 })
  using kept = new DatabaseSync(path)
  assert.equal(
    kept.prepare(`SELECT task FROM aside_seat WHERE name = 'coder'`).get()?.task,
    longTask,
  )
  assert.equal(kept.prepare('SELECT count(*) AS n FROM aside_lease').get()?.n, 3)
})
