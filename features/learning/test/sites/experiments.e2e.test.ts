// Experiments at standing sites, through the commands and with Python.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import {
  expectedWeight,
  firstWeight,
  patientName,
  pythonVariables,
  sampleProgram,
  startsIn,
  withoutNumpy,
} from '@myelin/fixtures/learning/site-samples'
import { coreOf, createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { dataOf, federation, trustedBy } from './federation.ts'

const slow = { skip: withoutNumpy, tags: ['slow'] }
const digestOf = (rate: number) => createHash('sha256').update(sampleProgram(rate)).digest('hex')

test('a program runs only when it is approved, and its training is forgotten', slow, async () => {
  await using all = await federation({ north: 2, south: 6 })
  const { lab, words } = all
  const [north, south] = all.sites
  await south.ok('site', 'allow', 'train.py')
  const first = lab.start(...words('one'))
  await first.line(/north waits for its owner to approve/)
  await first.line(/south is ready/)
  assert.deepEqual([startsIn(dataOf(north)), startsIn(dataOf(south))], [[], []])
  assert.match(await north.ok('site', 'programs'), /train\.py +waiting \(new\)/)
  assert.match(await north.ok('site', 'show', 'train.py'), /w \+ 0\.5 \* \(mean - w\)/)
  assert.equal((await north.run('site', 'approve', 'train.py', digestOf(0.25))).code, 2)
  await north.ok('site', 'approve', 'train.py', digestOf(0.5))
  assert.equal(await first.exit, 0, first.lines.join('\n'))
  assert.equal(await all.weightOf('one'), expectedWeight(4, 0.5, 3))
  for (const site of [north, south]) {
    await eventually(async () => (await trustedBy(site)).join() === lab.id)
    assert.ok(
      readFileSync(join(site.home, 'myelin-site-run/output.log'), 'utf8').includes(patientName),
    )
  }

  all.write(lab, 0.25)
  const second = lab.start(...words('two'))
  await second.line(/north waits for its owner to approve/)
  assert.match(await north.ok('site', 'programs'), /train\.py +waiting \(changed\)/)
  assert.match(await north.ok('site', 'show', 'train.py'), /w \+ 0\.25/)
  await north.ok('site', 'reject', 'train.py', digestOf(0.25).slice(0, 8))
  assert.equal(await second.exit, 1)
  await second.line(/needs 2 of its 2 sites, but north has rejected the program/)
  assert.deepEqual(
    [north, south].map((site) => startsIn(dataOf(site)).length),
    [1, 1],
  )

  await south.ok('site', 'approve', 'train.py', digestOf(0.25))
  await lab.ok(...words('three', '--min-agents', '1'))
  assert.equal(await all.weightOf('three'), expectedWeight(6, 0.25, 3))
  await eventually(async () => (await trustedBy(south)).length === 1)
  await south.kill()
  await using agent = await createAgent({ home: south.home })
  assert.deepEqual(
    coreOf(agent)
      .peerMemory.list()
      .map(({ agent }) => agent),
    [lab.id],
  )
})

test(
  'an experiment outlasts kills of its program, its site and its coordinator',
  slow,
  async () => {
    await using all = await federation({ north: 2, south: 6 })
    const { lab, words } = all
    const [north, south] = all.sites
    for (const site of [north, south]) await site.ok('site', 'allow', 'train.py')
    const untilHeld = async () => {
      await eventually(() => existsSync(dataOf(north, 'held')))
    }
    const anew = async (starts: number) => {
      await eventually(() => startsIn(dataOf(north)).length === starts)
      rmSync(dataOf(north, 'held'))
      await untilHeld()
    }
    writeFileSync(dataOf(north, 'hold'), '')
    const setting = { cwd: lab.folder, environment: { HOME: lab.folder } }
    await using first = startMyelin(words('one', '--agent-home', lab.home), setting)
    await untilHeld()
    process.kill(startsIn(dataOf(north))[0] as number, 'SIGKILL')
    await first.line(/north starts the program again: Python has ended with SIGKILL/)
    await anew(2)
    await north.kill()
    await first.line(/north is away/)
    await north.up()
    await anew(3)
    await lab.kill()
    await first.line(/your agent has stopped/)
    await lab.up()
    first.kill('SIGKILL')
    await first.exit
    all.write(lab, 0.25)
    assert.match((await lab.run(...words('one'))).stderr, /has another program/)
    const second = lab.start('learn', 'start', '--home', 'one')
    await second.line(/north runs the program/)
    all.write(lab, 0.5)
    const next = lab.start(...words('two'))
    await next.line(/north is busy with another experiment/)
    rmSync(dataOf(north, 'hold'))
    assert.deepEqual([await second.exit, await next.exit], [0, 0], second.lines.join('\n'))
    for (const home of ['one', 'two'])
      assert.equal(await all.weightOf(home), expectedWeight(4, 0.5, 3))
    assert.equal(startsIn(dataOf(north)).length, 4)
  },
)

test(
  'a program that fails starts three times, and its output stays at the site',
  slow,
  async () => {
    await using all = await federation({ north: 2 })
    const { lab, words } = all
    const [north] = all.sites
    await north.ok('site', 'allow', 'train.py')
    writeFileSync(dataOf(north, 'fail'), '')
    const { code, stdout, stderr } = await lab.run(...words('one'))
    assert.equal(code, 1)
    assert.match(stderr, /north has failed: the program has raised ValueError, 3 times/)
    assert.equal(startsIn(dataOf(north)).length, 3)
    const shown = [stdout, stderr, ...north.log, ...lab.log, await north.ok('site', 'status')]
    assert.ok(!shown.join().includes(patientName))
    assert.deepEqual(await trustedBy(north), [lab.id])
  },
)

test(
  'a site stops an experiment that is abandoned, withdrawn, or of a removed peer',
  slow,
  async () => {
    await using all = await federation({ north: 2 })
    const { lab, words } = all
    const [north] = all.sites
    await north.ok('site', 'allow', 'train.py')
    writeFileSync(dataOf(north, 'hold'), '')
    const begin = async (home: string) => {
      const before = startsIn(dataOf(north)).length
      const command = lab.start(...words(home))
      const pid = await eventually(() => startsIn(dataOf(north))[before])
      assert.equal((await trustedBy(north)).length, 2)
      return { command, isAlive: () => existsSync(`/proc/${pid}`) }
    }
    const abandoned = await begin('one')
    abandoned.command.kill('SIGKILL')
    const withdrawn = await begin('two')
    assert.equal(abandoned.isAlive(), false)
    await north.ok('site', 'reject', 'train.py')
    assert.deepEqual([withdrawn.isAlive(), await trustedBy(north)], [false, [lab.id]])
    assert.equal(await withdrawn.command.exit, 1)
    await north.ok('site', 'allow', 'train.py')
    const last = await begin('three')
    await north.ok('trust', 'remove', lab.id)
    assert.deepEqual([last.isAlive(), await trustedBy(north)], [false, []])
    assert.deepEqual(JSON.parse(await north.ok('site', 'status', '--json')).coordinators, [])
  },
)

test(
  'a site with a passphrase refuses what its budget does not cover, and spends nothing',
  slow,
  async () => {
    const guarded = { MYELIN_PASSPHRASE: 'correct horse', MYELIN_AUDIT__MODE: 'required' }
    await using all = await federation({ north: 2 }, ['--epsilon', '900'], guarded)
    const { lab, words } = all
    const [north] = all.sites
    await north.ok('site', 'allow', 'train.py')
    const refused = async (reason: RegExp, ...given: [string, ...string[]]) => {
      const { code, stderr } = await lab.run(...words(...given))
      assert.match(stderr, reason)
      assert.equal(code === 0, false)
    }
    await refused(/FAILED: (?=.*north).*the training lacks --epsilon/, 'plain')
    await refused(/max-noise/, 'noisy', '--epsilon', '1', '--clip', '1000')
    await lab.ok(...words('one', '--epsilon', '600'))
    const account = () => readFileSync(join(north.home, 'privacy-account.json'), 'utf8')
    const before = account()
    await refused(/FAILED: (?=.*north).*exceed the budget/, 'two', '--epsilon', '600')
    assert.equal(account(), before)
    assert.ok(Math.abs(JSON.parse(await north.ok('site', 'status', '--json')).spent - 600) < 6)
    await north.ok('site', 'change', '--per', 'example', '--epsilon', '2000')
    await lab.ok(...words('three', '--epsilon', '600'))
    assert.match((await north.run('site', 'change', '--per', 'site')).stderr, /give --per example/)
    await north.ok('audit', 'verify')
  },
)

test('a call in Python trains with a program of several files', slow, async () => {
  await using all = await federation({ north: 2 })
  const { lab } = all
  const [north] = all.sites
  mkdirSync(join(lab.folder, 'study/nets'), { recursive: true })
  writeFileSync(join(lab.folder, 'study/train.py'), 'from nets.mean import train\n')
  writeFileSync(join(lab.folder, 'study/nets/mean.py'), sampleProgram(0.5))
  writeFileSync(dataOf(north, 'nets.py'), 'raise SystemExit("not approved")')
  const script = `
import asyncio, numpy
from myelin.training import Training
async def main():
    first = {"w": numpy.full(2, ${firstWeight}, "float32")}
    async with Training(first, program="study", sites=["north"], rounds=3) as training:
        async for _ in training: pass
        print(training.weights()["w"][0])
asyncio.run(main())`
  const MYELIN_COMMAND = [commandProgram, ...commandWords].join(' ')
  const env = { ...pythonVariables, HOME: lab.folder, MYELIN_COMMAND }
  const calling = promisify(execFile)('python3', ['-c', script], {
    cwd: lab.folder,
    env,
    timeout: 120_000,
  })
  await once(calling.child.stderr ?? assert.fail(), 'data')
  const { digest } = JSON.parse(await north.ok('site', 'show', 'study', '--json'))
  await north.ok('site', 'approve', 'study', digest)
  const { stdout, stderr } = await calling
  assert.equal(Number(stdout), expectedWeight(2, 0.5, 3))
  assert.equal(stderr, 'north waits for its owner to approve the program\n')
})

test('a masked round with a budget goes on after a reboot of a site', slow, async () => {
  await using all = await federation({ north: 2, south: 4, island: 6 }, [
    '--epsilon',
    '9999',
    '--private',
  ])
  const [north] = all.sites
  for (const site of all.sites) await site.ok('site', 'allow', 'train.py')
  writeFileSync(dataOf(north, 'hold'), '')
  const command = all.lab.start(
    ...all.words('one', '--private', '--epsilon', '3000', '--clip', '70'),
  )
  await eventually(() => existsSync(dataOf(north, 'held')))
  await north.kill()
  await command.line(/north is away/)
  rmSync(dataOf(north, 'hold'))
  await north.up()
  assert.equal(await command.exit, 0, command.lines.join('\n'))
  await command.line(/^round 3 of 3, from 3 updates/)
  assert.ok(Math.abs((await all.weightOf('one')) - expectedWeight(4, 0.5, 3)) < 10)
})

test('a sample of the sites trains in each round, once all are ready', slow, async () => {
  await using all = await federation({ north: 2, south: 2 })
  const [north, south] = all.sites
  await north.ok('site', 'allow', 'train.py')
  const run = all.lab.start(...all.words('one', '--per-round', '1'))
  await run.line(/south waits for its owner to approve/)
  const status = () => all.lab.ok('learn', 'status', '--home', 'one')
  await eventually(async () => /south waits for its owner/.test(await status()))
  await south.ok('site', 'approve', 'train.py', digestOf(0.5))
  assert.equal(await run.exit, 0, run.lines.join('\n'))
  assert.match(run.lines.join('\n'), /round 3 of 3.*from 1 update/)
  assert.equal(await all.weightOf('one'), expectedWeight(2, 0.5, 3))
})

test(
  'a training begins without sites that are not ready, and resumes without a removed one',
  slow,
  async () => {
    await using all = await federation({ north: 2, south: 6 })
    const { lab, words } = all
    const [north, south] = all.sites
    const noisy = await lab.run(...words('one', '--epsilon', '1', '--clip', '1000'))
    assert.match(noisy.stderr, /^error.*the noise will bury the model/)
    await north.ok('site', 'allow', 'train.py')
    const { stderr } = await lab.run(...words('one', '--per-round', '1', '--min-agents', '1'))
    assert.match(stderr, /round 3 of 3/)
    await lab.ok('trust', 'remove', south.id)
    await lab.ok('learn', 'start', '--home', 'one', '--rounds', '4')
    assert.equal(await all.weightOf('one'), expectedWeight(2, 0.5, 4))
  },
)
