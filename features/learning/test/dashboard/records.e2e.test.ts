// What each kind of training leaves for the dashboard, and how the commands reach it.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually, freePort } from '@myelin/testkit'
import { chartsOf, factsOf, pageIn, rowsOf } from './pages.ts'

const folder = await mkdtemp(join(tmpdir(), 'myelin-records-'))
after(() => rm(folder, { recursive: true, force: true }))
const inFolder = { cwd: folder, environment: { HOME: folder } }
const slow = { tags: ['slow'] }

/** Runs a swarm to its end, and reads the page that stays. */
async function pageOfSwarm(words: string) {
  await using swarm = startMyelin(['swarm', '--dashboard', ...words.split(' ')], inFolder)
  const home = (await swarm.line(/^the dashboard stays/)).split('--home ')[1] as string
  const page = await pageIn(home)
  swarm.kill('SIGINT')
  assert.equal(await swarm.exit, 0)
  assert.ok(!existsSync(home))
  assert.equal(factsOf(page).State, '[finished]')
  for (const row of rowsOf(page)) assert.match(row['Work in the last rounds'] ?? '', /\d ms/)
  return page
}

test('a private swarm has the times of its sites, and no loss', slow, async () => {
  const page = await pageOfSwarm('--private --agents 3 --rounds 2 --examples 300')
  assert.deepEqual([...chartsOf(page).keys()], ['accuracy', 'seconds per round'])
  assert.equal(rowsOf(page).length, 3)
})

test('the coordinator that takes over keeps the earlier rounds', slow, async () => {
  const page = await pageOfSwarm('--kill-coordinator --agents 1 --rounds 3 --examples 3000')
  assert.deepEqual(chartsOf(page).get('seconds per round')?.x, [1, 2, 3])
  assert.deepEqual(
    rowsOf(page).map((row) => row.Site),
    ['worker-1'],
  )
})

test('a swarm on a table has its metrics and its sites', slow, async () => {
  const rows = Array.from({ length: 400 }, (_, at) => `${at % 17},${at % 5},${at % 17 > 8}`)
  await writeFile(join(folder, 'table.csv'), ['a,b,high', ...rows].join('\n'))
  const page = await pageOfSwarm('--data table.csv --target high --agents 2 --rounds 2')
  assert.deepEqual(chartsOf(page).get('loss')?.x, [1, 2])
  assert.deepEqual(
    rowsOf(page)
      .map((row) => [row.Site?.slice(0, 6), row['Rounds missed']])
      .sort(),
    [
      ['site-1', '0'],
      ['site-2', '0'],
    ],
  )
})

test(
  'myelin dashboard shows a training and a site through the agent of the folder',
  slow,
  async () => {
    assert.equal((await runMyelin(['init'], inFolder)).code, 0)
    await using agent = startMyelin(['up', '--set', `http.port=${await freePort()}`], inFolder)
    const link = (...words: string[]) => runMyelin(['dashboard', '--no-open', ...words], inFolder)
    const terms = '--agents 1 --here 0 --rounds 2 --examples 300'.split(' ')
    await using start = startMyelin(['learn', 'start', ...terms], inFolder)
    const token = (await start.line(/^myelin learn join /)).split(' ').at(-1) as string
    await eventually(async () => (await runMyelin(['status'], inFolder)).code === 0)
    const named = await link('--home', 'training')
    assert.match(named.stdout, /^http:\/\/127\.0\.0\.1:\d+\/#[^/]+\/training\/\w+$/m, named.stderr)
    assert.match((await link()).stdout, /#[^/]+$/)
    assert.equal(factsOf(await pageIn(join(folder, 'training'))).State, '[waiting for sites]')

    const site = await runMyelin(['learn', 'join', token, '--home', 'site'], inFolder)
    assert.deepEqual([site.code, await start.exit], [0, 0])
    assert.match((await link('--home', 'site')).stdout, /\/training\//)
    const page = await pageIn(join(folder, 'site'))
    assert.deepEqual([factsOf(page).State, factsOf(page)['Tasks done']], ['[finished]', '2'])
    assert.equal(rowsOf(page)[0]?.Update, 'accepted')
    assert.notEqual((await link('--home', 'nowhere')).code, 0)
    agent.kill('SIGTERM')
    await agent.exit
  },
)
