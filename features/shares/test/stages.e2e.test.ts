// `myelin stage serve`, with the real entry module of Python and a stand-in for the model.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { type Machine, until } from '@myelin/fixtures/duties/machine'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { pythonPackage, standInEnvironment, startsIn } from '@myelin/fixtures/stages/stand-in'
import { eventually, freePort } from '@myelin/testkit'
import { pair } from './machines.ts'

const slow = { tags: ['slow'] }
const token = 'hf_sesame4711'
const say = (at: Machine, line: string) => at.ok(...line.split(' '))
const attempt = (at: Machine, line: string) => at.run(...line.split(' '))
const listed = async (at: Machine) => JSON.parse(await say(at, 'share list --json')).shares
const states = async (at: Machine) => (await listed(at)).map((one: Loose) => one.state)
const lastStart = ({ folder }: Machine) => startsIn(folder).at(-1) ?? assert.fail('no start')
const hasEnded = (pid: number) =>
  eventually(() => {
    try {
      return /\) Z /.test(fs.readFileSync(`/proc/${pid}/stat`, 'utf8'))
    } catch {
      return true
    }
  })

/** The layers of the stages that answer this machine. */
async function served(at: Machine): Promise<string[]> {
  const { models } = JSON.parse(await say(at, 'stage list --json'))
  return models.flatMap(({ stages }: Loose) =>
    stages.map((one: Loose) => `${one.first}-${one.last}`),
  )
}

/** Ann's agent has started without these variables. */
async function scene(environment = {}) {
  const both = await pair(environment)
  const { ann } = both
  const own = { ...environment, ...standInEnvironment(ann.folder), HF_TOKEN: token, OTHER: 'mine' }
  ann.environment = own
  const restart = async () => {
    await ann.kill()
    ann.environment = environment
    await ann.up()
    ann.environment = own
  }
  return { ...both, own, restart, gate: join(ann.folder, 'gate') }
}

test(
  'a stage serves when its line is printed, and ends with its command or its agent',
  slow,
  async () => {
    await using all = await scene()
    const { ann, bob, own, gate } = all
    fs.writeFileSync(gate, '')
    const words = 'stage serve org/tiny --layers 0-9 --to bob'.split(' ')
    const command = all.beside(ann, words, own)
    await command.line(/a line of a library/)
    assert.doesNotMatch(command.lines.join(), /serving/)
    fs.rmSync(gate)
    await command.line(/^serving layers 0-9 of tiny \(30 in all\) as float32 on cpu for bob \(/)
    assert.deepEqual([await served(bob), await served(ann)], [['0-9'], ['0-9']])
    assert.match(await say(ann, 'status'), /stage\/tiny-0-9 serves layers 0-9 of org\/tiny/)
    assert.match((await ann.run(...words)).stderr, /stage\/tiny-0-9 is served already/)
    assert.match((await attempt(ann, 'end shares --yes')).stderr, /first stop .*stage\/tiny-0-9/)

    const servings = (count: number) =>
      eventually(() => command.lines.filter((line) => line.startsWith('serving')).length === count)
    process.kill(lastStart(ann).pid, 'SIGKILL')
    await command.line(/^failed: Python has ended with SIGKILL; starting it again/)
    await servings(2)
    const { pid } = lastStart(ann)
    await all.restart()
    await hasEnded(pid)
    await servings(3)
    command.kill('SIGKILL')
    await hasEnded(lastStart(ann).pid)
    assert.deepEqual(await served(bob), [])

    await ann.kill()
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      const alone = all.beside(ann, ['stage', 'serve', 'tiny', '--json'], own)
      assert.equal(JSON.parse(await alone.line(/"event":"serving"/)).last, 29)
      assert.deepEqual(await served(bob), ['0-29'])
      alone.kill(signal)
      assert.equal(await alone.exit, signal === 'SIGTERM' ? 0 : signal)
      await hasEnded(lastStart(ann).pid)
    }
  },
)

test('what is missing is named, and nothing is served or stored', slow, async () => {
  await using all = await scene()
  const { ann, own } = all
  execFileSync('python3', ['-m', 'venv', '--without-pip', join(ann.folder, 'bare')])
  const bare = 'tiny --python bare/bin/python'
  const cases: [string, object, number, RegExp][] = [
    ['tiny --layers 9-0', {}, 2, /write --layers as FIRST-LAST/],
    ['tiny --dtype int4', {}, 2, /--dtype must be one of/],
    ['tiny --memory 4', {}, 2, /write --memory as a size/],
    ['tiny --bits 2', {}, 2, /--bits must be 8 or 4/],
    ['tiny --layers 0-9 --weight-memory 1GB', {}, 2, /either --layers or --weight-memory/],
    ['./absent', {}, 1, /neither a folder nor the name of a model/],
    ['tiny', { PATH: ann.folder }, 1, /no Python "python3" to run; install Python/],
    ['tiny', { _MYELIN_PYTHON: '/gone/python' }, 1, /no Python "\/gone\/python"/],
    [bare, { PYTHONPATH: '' }, 1, /lacks the package myelin.*bare\/bin\/python -m pip install/],
    [bare, { PYTHONPATH: pythonPackage }, 1, /bare\/bin\/python -m pip install torch transformers/],
    ['missing', {}, 1, /no such model for the token \*\*\*/],
    ['missing --store', {}, 1, /no such model for the token \*\*\*/],
  ]
  for (const [line, more, code, message] of cases) {
    const options = { cwd: ann.folder, environment: { ...own, ...more } }
    const result = await runMyelin(['stage', 'serve', ...line.split(' ')], options)
    assert.deepEqual([result.code, result.stdout], [code, ''], line)
    assert.match(result.stderr, message)
  }
  await ann.kill()
  assert.match((await attempt(ann, 'stage serve missing --store')).stderr, /no such model/)
  assert.deepEqual(await listed(ann), [])
  assert.doesNotMatch(ann.log.join(), /sesame|a line of a library/)
})

test(
  'a stored stage starts as in a terminal, after a kill of its process or its agent',
  slow,
  async () => {
    await using all = await scene({ MYELIN_PASSPHRASE: 'a long passphrase' })
    const { ann, bob } = all
    fs.mkdirSync(join(ann.folder, 'my model'))
    const options =
      '--layers 10-19 --dtype bfloat16 --device cpu --revision v1 --threads 3 --memory 2GB'
    const words = ['stage', 'serve', 'my model', ...options.split(' ')]
    const seen = () => {
      const { pid: _, environment, ...rest } = lastStart(ann)
      return { ...rest, environment: { ...environment, _MYELIN_COMMAND: '' } as Loose }
    }
    await ann.start(...words).line(/^serving/)
    const { environment, ...terms } = seen()
    assert.deepEqual(terms, {
      model: join(fs.realpathSync(ann.folder), 'my model'),
      layers: [10, 20],
      dtype: 'bfloat16',
      device: 'cpu',
      revision: 'v1',
      memory_bytes_max: 2e9,
    })
    const { HF_TOKEN, OMP_NUM_THREADS, OTHER, MYELIN_PASSPHRASE } = environment
    assert.deepEqual(
      [HF_TOKEN, OMP_NUM_THREADS, OTHER ?? MYELIN_PASSPHRASE],
      [token, '3', undefined],
    )

    await ann.kill()
    assert.match(
      await ann.ok(...words, '--store'),
      /^stored stage\/my-model-10-19 for all .*\n.*not run yet/,
    )
    await hasEnded(lastStart(ann).pid)
    const file = fs.readFileSync(join(ann.home, 'myelin-shares/stage-my-model-10-19.json'), 'utf8')
    const sealed = Buffer.from(JSON.parse(file).sealed.secrets, 'base64url')
    assert.doesNotMatch(`${file}${sealed}`, /sesame/)
    fs.writeFileSync(all.gate, '')
    await all.restart()
    assert.deepEqual(await states(ann), ['starting'])
    assert.match((await ann.run('status')).stdout, /is loading its layers/)
    fs.rmSync(all.gate)
    await until(async () => assert.deepEqual(await states(ann), ['running']))
    assert.deepEqual([seen(), await served(bob)], [{ environment, ...terms }, ['10-19']])

    fs.writeFileSync(all.gate, '')
    process.kill(lastStart(ann).pid, 'SIGKILL')
    await until(async () => assert.match((await ann.run('status')).stdout, /not run: .*SIGKILL/))
    fs.rmSync(all.gate)
    await until(async () => assert.deepEqual(await served(bob), ['10-19']))
    assert.match(await say(ann, 'share show my-model-10-19'), /ann: .*a line of a library/)
    await say(ann, 'share remove my-model-10-19')
    assert.throws(() => process.kill(lastStart(ann).pid, 0), /ESRCH/)
  },
)

test(
  'a stage that loses its last peer serves nobody, and a failed change keeps the old one',
  slow,
  async () => {
    await using all = await scene()
    const { ann, bob, gate } = all
    const running = () => until(async () => assert.deepEqual(await states(ann), ['running']))
    await say(ann, 'stage serve tiny --as it --to bob --store')
    assert.deepEqual([await states(ann), await served(bob)], [['running'], ['0-29']])
    assert.equal((await attempt(ann, 'stage serve missing --as it --store')).code, 1)
    await running()
    assert.deepEqual([lastStart(ann).model, await served(bob)], ['tiny', ['0-29']])
    for (const change of ['--add-role worker', '--connections 2'])
      assert.match(
        (await attempt(ann, `share change it ${change}`)).stderr,
        /a stage (?:takes|has)/,
      )
    await say(ann, 'share change it --drop bob')
    await running()
    assert.deepEqual([await served(bob), await served(ann)], [[], ['0-29']])
    await say(ann, 'share change it --add-role *')
    await running()
    assert.deepEqual(await served(bob), ['0-29'])
    await say(ann, 'share change it --drop-role * --add bob')
    await running()
    await say(ann, 'backup saved')

    fs.writeFileSync(gate, '')
    const late = ann.start(...'stage serve tiny --layers 3 --to bob --store'.split(' '))
    await late.line(/a line of a library/)
    await say(ann, 'trust remove bob')
    assert.equal(await late.exit, 1)
    fs.rmSync(gate)
    await running()
    assert.deepEqual(lastStart(ann).owners, [ann.id])

    await ann.kill()
    fs.rmSync(ann.home, { recursive: true })
    assert.match(await say(ann, 'restore saved'), /myelin share change stage\/it --resume$/m)
    await ann.up()
    assert.deepEqual(await states(ann), ['paused'])
    await say(ann, 'share change it --resume')
    await running()
  },
)

test(
  'a stored chat takes a key for each user, and its counts outlast a restart',
  slow,
  async () => {
    await using all = await scene()
    const { ann, bob } = all
    const port = await freePort()
    const ask = async (key: string, model = 'tiny') => {
      const body = JSON.stringify({ model, messages: [] })
      const options = { method: 'POST', body, headers: { authorization: `Bearer ${key.trim()}` } }
      const response = await fetch(`http://127.0.0.1:${port}/v1/chat/completions`, options)
      await response.text()
      return response.status
    }
    const chat = `stage chat tiny --port ${port} --adapter legal=adapter`
    assert.match((await attempt(ann, chat)).stderr, /"adapter" has no adapter_config.json/)
    fs.mkdirSync(join(ann.folder, 'adapter'))
    fs.writeFileSync(join(ann.folder, 'adapter/adapter_config.json'), '{}')
    const { stdout, stderr } = await attempt(ann, `${chat} --weight-memory 1GB --store`)
    assert.match(stderr, /chat API at http:\S+ for tiny, legal; your key is in \S+chat-owner.key/)
    assert.deepEqual([lastStart(ann).weight_bytes_max, await served(bob)], [1e9, ['0-29']])
    assert.match((await ann.run('status')).stdout, /^warning .*stage\/tiny: no room for the rest/m)
    assert.match((await attempt(ann, `${chat} --layers none`)).stderr, /cannot listen on port/)

    const own = await say(ann, 'stage key owner')
    assert.equal(fs.readFileSync(join(ann.home, 'chat-owner.key'), 'utf8'), own)
    const key = await say(ann, 'stage key cleo')
    const statuses = [await ask(own), await ask(key), await ask(key, 'legal'), await ask('guess')]
    assert.deepEqual(statuses, [200, 200, 200, 401])
    await eventually(async () => (await say(ann, 'stage usage')).includes('bob'))
    await ann.kill()
    // Python runs in the home, where this path leads elsewhere.
    ann.start('up', '--home', '.myelin')
    await until(async () => assert.deepEqual([await ask(own), await ask(key)], [200, 200]))
    await say(ann, 'stage key cleo --revoke')
    assert.equal(await ask(key), 401)
    assert.match((await attempt(ann, 'stage key cleo --revoke')).stderr, /cleo has no key/)
    const usage = await say(ann, 'stage usage')
    assert.match(usage, /^users with a key: owner$/m)
    assert.match(usage, /^cleo +legal +1 +5 +2\ncleo +tiny +2 +10 +4\nowner +tiny +2 +10 +4$/m)
    assert.match(usage, /^bob +tiny +7$/m)
    for (const secret of [own, key])
      assert.ok(!`${stdout}${stderr}${ann.log}`.includes(secret.trim()))

    await say(ann, 'backup saved')
    await ann.kill()
    fs.rmSync(ann.home, { recursive: true })
    assert.match(await say(ann, 'restore saved'), /no keys of the chat API/)
    assert.match(await say(ann, 'stage usage'), /key: none\n\nUSER.*\ncleo +legal +1 /)
  },
)
