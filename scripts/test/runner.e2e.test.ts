// The runner with test files that misbehave.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { after, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { eventually, runTool } from '@myelin/testkit'
import { limitsMs, runBatch } from './batch.ts'
import { Child } from './child.ts'
import type { Citation, TestResult } from './events.ts'
import { Pace } from './pace.ts'
import { provedRows } from './proofs.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-runner-'))
after(() => rmSync(folder, { recursive: true, force: true }))
writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')

const verifiesUrl = new URL('../../packages/testkit/src/verifies.ts', import.meta.url)
let filesCount = 0

function fileOf(body: string, suffix = 'test.ts'): string {
  filesCount += 1
  const path = join(folder, `${filesCount}.${suffix}`)
  const head = `import { before, suite, test } from 'node:test'\nimport { verifies } from '${verifiesUrl}'`
  writeFileSync(path, `${head}\n${body}`)
  return path
}

async function run(bodies: string[], { part = 'all' as 'all' | 'quick', limits = {} } = {}) {
  const files = bodies.map((body) => fileOf(body))
  const results: TestResult[] = []
  const citations: Citation[] = []
  const listener = {
    result: (result: TestResult) => results.push(result),
    cited: (citation: Citation) => citations.push(citation),
    fileEnded: () => {},
  }
  const parts = { pace: new Pace(), listener, limitsMs: { ...limitsMs, ...limits } }
  await runBatch({ files, part, isLong: false }, parts)
  const outcomes = results.map((one) => `${files.indexOf(one.file)} ${one.title}: ${one.outcome}`)
  const failure = results.find(({ outcome }) => outcome === 'failed')?.detail ?? ''
  return { outcomes, failure, results, citations }
}

const fine = `test('fine', () => {})`

for (const [how, loop] of [
  ['polls', 'for (;;) await new Promise((go) => setTimeout(go, 5))'],
  ['waits', 'await new Promise(() => {})'],
  ['computes', 'for (;;);'],
])
  test(`a test that ${how} for ever fails by its name, and the files behind it run`, async () => {
    const endless = `suite('group', () => test('endless', async () => { ${loop} }))`
    const { outcomes, failure } = await run([endless, fine], { limits: { test: 1_000 } })
    assert.deepEqual(outcomes, ['0 group > endless: failed', '1 fine: passed'])
    assert.match(failure, /did not end, and was stopped/)
  })

test('of tests that run side by side, the one that hangs is named', async () => {
  const both = `suite('group', { concurrency: true }, () => {
    test('hangs', () => new Promise(() => {}))
    test('innocent', { tags: ['slow'] }, () => new Promise(() => {}))
  })`
  const { outcomes } = await run([both], { limits: { test: 1_000 } })
  assert.deepEqual(outcomes, ['0 group > hangs: failed'])
})

test('a test that makes subtests for ever is stopped', async () => {
  const endless = `test('endless', async (t) => {
    for (;;) await t.test('step', () => new Promise((go) => setTimeout(go, 100)))
  })`
  const { outcomes } = await run([endless], { limits: { slowTest: 1_000 } })
  assert.equal(outcomes.at(-1), '0 endless: failed')
})

test('a file without tests fails, and so does one that would run a single test', async () => {
  assert.deepEqual((await run(['', fine])).outcomes, ['1 fine: passed', '0 : failed'])
  const { outcomes, failure } = await run([`${fine}; test.${'only'}('chosen', () => {})`])
  assert.deepEqual(outcomes, ['0 : failed'])
  assert.match(failure, /would drop the other tests/)
})

test('a file that leaves a timer running is stopped and named', async () => {
  const leaking = `test('leaks', () => void setInterval(() => {}, 100))`
  const { outcomes, failure } = await run([fine, leaking, fine], { limits: { exit: 500 } })
  assert.deepEqual(outcomes, ['0 fine: passed', '1 leaks: passed', '2 fine: passed', '1 : failed'])
  assert.match(failure, /Still open: Timeout/)
})

test('a process that exits with 0 in the middle of a test has not passed', async () => {
  const { outcomes } = await run([`test('leaves', () => process.exit(0)); ${fine}`, fine])
  assert.deepEqual(outcomes, ['0 leaves: failed', '1 fine: passed'])
})

test('a file that cannot be loaded and a hook that throws fail', async () => {
  const { outcomes } = await run([
    `throw new Error('at the top')`,
    `before(() => { throw new Error('in a hook') }); ${fine}`,
    fine,
  ])
  const failed = outcomes.filter((line) => line.endsWith('failed')).map((line) => line[0])
  assert.deepEqual([...new Set(failed)], ['0', '1'], outcomes.join('\n'))
  assert.ok(outcomes.includes('2 fine: passed'))
})

test('an error after the end of a test fails the run', async () => {
  const late = `test('late', () => void setTimeout(() => { throw new Error('too late') }, 20))`
  const { failure } = await run([late])
  assert.match(failure, /too late/)
})

for (const isStopped of [false, true])
  test(`programs of a test that ${isStopped ? 'is stopped' : 'passes'} end with it, and its temporary files go`, async () => {
    const note = join(folder, 'left.json')
    const body = `import { spawn } from 'node:child_process'
    import { writeFileSync } from 'node:fs'
    import { tmpdir } from 'node:os'
    const options = { stdio: 'ignore', detached: ${isStopped} }
    const child = spawn(process.execPath, ['-e', 'setTimeout(() => {}, 90000)'], options)
    child.unref()
    writeFileSync(${JSON.stringify(note)}, JSON.stringify([child.pid, tmpdir()]))
    test('starts', () => ${isStopped} && new Promise(() => {}))`
    await run([body], { limits: isStopped ? { test: 500 } : {} })
    const [pid, temporary] = JSON.parse(readFileSync(note, 'utf8'))
    assert.equal(existsSync(temporary), false)
    const stateOf = async () => (await runTool('cat', [`/proc/${pid}/stat`])).stdout.split(' ')[2]
    if (process.platform === 'linux')
      await eventually(async () => ['Z', undefined].includes(await stateOf()))
  })

test('the quick part leaves out the slow tests and no others, in every file of a process', async () => {
  const body = `await Promise.resolve(); test('long', { tags: ['slow'] }, () => {}); ${fine}`
  const { outcomes } = await run([body, fine, body], { part: 'quick' })
  assert.deepEqual(outcomes, ['0 fine: passed', '1 fine: passed', '2 fine: passed'])
  assert.equal((await run([body, fine, body])).outcomes.length, 5)
})

test('only tests that ran and passed prove their rows', async () => {
  const row = (number: number) => `verifies(${JSON.stringify(`R00${number}`)})`
  const { results, citations } = await run([
    `test('passes', () => ${row(1)})
    test('is skipped', { skip: 'no' }, () => ${row(2)})
    test('gives up', (t) => { ${row(3)}; t.skip('no') })
    test('is to fail', { expectFailure: true }, () => { ${row(8)}; throw new Error('no') })
    test('fails', () => { ${row(4)}; throw new Error('no') })`,
    `${row(5)}; ${fine}`,
    `${row(6)}; ${fine}; test('is skipped', { skip: 'no' }, () => {})`,
    row(7),
  ])
  assert.deepEqual([...provedRows({ results, citations })], ['R001', 'R005'])
})

function runner(...words: string[]) {
  // The command is joined already, and other tests are using it.
  const environment = { TEST_STRICT: '', MYELIN_COMMAND: 'unused' }
  return runTool(process.execPath, [join(import.meta.dirname, '../test.ts'), ...words], {
    environment,
  })
}

test('passing tests print nothing, and skips take one line for each reason', async () => {
  const file = fileOf(`test('talks', () => { console.log('chatter'); console.error('chatter') })
    for (const title of ['one', 'two']) test(title, { skip: 'no teapot' }, () => {})`)
  const { code, stdout, stderr } = await runner(file)
  assert.equal(code, 0, stdout + stderr)
  assert.doesNotMatch(stdout + stderr, /chatter/)
  assert.match(stdout, /^skipped 2: no teapot$/m)
  assert.match(stdout, /\n1 passed, 0 failed, 2 skipped\n$/)
  const strict = await runner('--strict', file)
  assert.equal(strict.code, 1)
  assert.match(strict.stdout, /must not be skipped here: .* › one \(no teapot\)/)
})

test('a failure is shown with its error and what was printed', async () => {
  const file = fileOf(
    `test('breaks', () => { console.log('a hint'); throw new Error('the cause') })`,
  )
  const { code, stdout } = await runner(file)
  assert.equal(code, 1)
  assert.ok(stdout.includes(`${basename(file)} › breaks\n    Error: the cause`), stdout)
  assert.match(stdout, /a hint/)
})

test('an event does not overtake what was printed before it, although the runner is busy', async () => {
  const written = join(folder, 'written')
  const program = `fs.writeSync(3, 'began\\n'); fs.writeSync(1, 'a hint'); fs.writeSync(3, 'failed\\n'); fs.writeFileSync(process.argv[1], '')`
  let output = ''
  const child = new Child([process.execPath, '-e', program, written], {
    onEventLine: () => {
      output += child.takeOutput()
    },
  })
  // After a whole turn, this thread waits for both pipes. They fill while it reads neither.
  await setImmediate()
  await setImmediate()
  const pause = new Int32Array(new SharedArrayBuffer(4))
  for (let i = 0; i < 1000 && !existsSync(written); i += 1) Atomics.wait(pause, 0, 0, 20)
  await child.ended
  assert.equal(output, 'a hint')
})

/** A test that fails in these of its runs, counted from 1. */
function failingAt(...runs: number[]): string {
  const note = JSON.stringify(join(folder, `runs-${filesCount}`))
  return `import { appendFileSync, statSync } from 'node:fs'
  test('unlucky', () => {
    appendFileSync(${note}, '.')
    if (${JSON.stringify(runs)}.includes(statSync(${note}).size)) throw new Error('bad luck')
  })`
}

test('--retry lists an end-to-end file that passes at its second try as flaky', async () => {
  const file = fileOf(`${failingAt(1)}; ${fine}`, 'e2e.test.ts')
  const { code, stdout } = await runner('--retry', file)
  assert.equal(code, 0, stdout)
  assert.match(stdout, /^flaky: .*e2e\.test\.ts › unlucky$/m)
  assert.match(stdout, /\n2 passed, 0 failed, 0 skipped\n$/)
})

for (const [what, words, suffix, runs] of [
  ['an end-to-end file gets no third try', ['--retry'], 'e2e.test.ts', [1, 2]],
  ['an end-to-end file gets no second try without --retry', [], 'e2e.test.ts', [1]],
  ['a test in memory gets no second try', ['--retry'], 'test.ts', [1]],
  ['a simulation gets no second try', ['--retry'], 'sim.test.ts', [1]],
] as const)
  test(what, async () => {
    const { code, stdout } = await runner(...words, fileOf(failingAt(...runs), suffix))
    assert.equal(code, 1, stdout)
    assert.doesNotMatch(stdout, /flaky/)
    assert.match(stdout, /\n0 passed, 1 failed, 0 skipped\n$/)
  })

test('a test that is skipped at its second try has failed', async () => {
  const body = failingAt(1).replace(`'unlucky', () => {`, `'unlucky', (t) => {`)
  const givingUp = body.replace(`('bad luck')`, `('bad luck'); t.skip('not now')`)
  const { code, stdout } = await runner('--retry', fileOf(givingUp, 'e2e.test.ts'))
  assert.equal(code, 1, stdout)
  assert.match(stdout, /once more, alone/)
})

test('--repeat runs every round, and fails if one does', async () => {
  const { code, stdout } = await runner('--repeat', '3', fileOf(failingAt(2)))
  assert.equal(code, 1)
  assert.match(stdout, /\n2 passed, 1 failed, 0 skipped\n$/)
})

test('a word that names no test is refused', async () => {
  const { code, stderr } = await runner('teapot')
  assert.equal(code, 2)
  assert.match(stderr, /no test file has "teapot"/)
})
