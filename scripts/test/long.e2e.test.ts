// .ci/long in a small repository, whose tests and commands write down that they ran.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite, type TestContext, test } from 'node:test'
import { eventually, runTool } from '@myelin/testkit'

const logging = (name: string) =>
  `import * as fs from 'node:fs'\nfs.appendFileSync(process.env.RAN, '${name} ')\n`
const testOf = (name: string, body = '') =>
  `${logging(name)}import { test } from 'node:test'\ntest('works', async (t) => { ${body} })\n`
const failsIfAsked = `if (fs.existsSync(process.env.RAN + '.fail')) throw new Error('asked to')`
const files: Readonly<Record<string, string>> = {
  '.gitignore': 'dist\nnode_modules\n',
  'package.json': '{ "type": "module" }',
  'docs/guide.md': 'A guide.',
  'lab/bench/results/speed.json': '{}',
  'packages/base/src/index.ts': '',
  'packages/base/test/a.test.ts': testOf('base', failsIfAsked),
  'packages/base/test/b.test.ts': testOf('sample', `fs.readFileSync('docs/guide.md')`),
  'runtime/node/test/c.test.ts': testOf('agent', 'globalThis.agent?.vault.open()'),
  'features/vault/src/index.ts': '',
  'features/vault/src/unused.ts': '',
  'features/vault/test/d.test.ts': testOf('own'),
  'features/jobs/src/index.ts': '',
  'features/shares/package.json': '{ "type": "module", "dependencies": { "@myelin/jobs": "*" } }',
  'features/shares/test/e.test.ts': testOf('dependent'),
  'lab/fleet.ts': `${logging('fleet')}globalThis.agent?.jobs\n`,
  'lab/mesh.ts': logging('mesh'),
  'lab/long.ts': `import { globSync } from 'node:fs'
    import { main } from '${new URL('../long/main.ts', import.meta.url)}'
    const command = (file, more) =>
      ({ summary: '', run: 'release', command: [process.execPath, file], inputs: [file], minutes: 0.1, ...more })
    process.exitCode = await main({
      manual: { summary: '', run: 'release', takes: (_, readsManual) => readsManual },
      tests: { summary: '', run: 'release', takes: () => true },
      fleet: command('lab/fleet.ts', { when: 'alone' }),
      mesh: command('lab/mesh.ts', { run: 'weekly' }),
      absent: command('', { run: 'weekly', command: ['myelin-no-such-program'], isAdvisory: true }),
    }, globSync('*/*/test/*.test.ts').sort())`,
}
const everything = ['agent', 'base', 'dependent', 'fleet', 'own', 'sample']

function repository(t: TestContext, more: Readonly<Record<string, string>> = {}) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'myelin-long-'))
  t.after(() => fs.rmSync(folder, { recursive: true, force: true }))
  const [root, log] = [join(folder, 'project'), join(folder, 'ran')]
  // With a command of its own, no test waits for the build of the real one.
  const environment = { RAN: log, MYELIN_RESULTS: join(folder, 'results'), MYELIN_COMMAND: 'none' }
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.org', ...words], {
      cwd: root,
      encoding: 'utf8',
    }).trim()
  const write = (path: string, text: string) => {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true })
    fs.writeFileSync(join(root, path), text)
  }
  const commit = () => {
    git('add', '.')
    git('commit', '--quiet', '--message', 'change')
    return git('rev-parse', 'HEAD').slice(0, 8)
  }
  const ran = () => fs.readFileSync(log, 'utf8').split(' ').filter(Boolean).sort()
  const longIn = async (cwd: string, ...words: string[]) => {
    fs.writeFileSync(log, '')
    const run = await runTool(process.execPath, ['lab/long.ts', ...words], { cwd, environment })
    return { code: run.code, output: run.stdout + run.stderr, ran: ran() }
  }
  const long = (...words: string[]) => longIn(root, ...words)
  for (const [path, text] of Object.entries({ ...files, ...more })) write(path, text)
  git('init', '--quiet')
  return { root, log, environment, first: commit(), git, write, commit, ran, long, longIn }
}

suite('the long checks', { concurrency: 2 }, () => {
  test('a stage stays passed until its inputs change, and the manual is no input of product stages', async (t) => {
    const { root, first, git, write, commit, long, longIn } = repository(t)
    assert.match((await long('--status')).output, /^fleet +release +stale, never passed here$/m)
    const whole = await long()
    assert.deepEqual([whole.code, whole.ran], [0, everything], whole.output)

    write('docs/guide.md', 'A better guide.')
    write('lab/bench/results/speed.json', '{ "ms": 1 }')
    const second = commit()
    const { output } = await long('--status')
    assert.match(output, new RegExp(`^manual +release +stale .*, last passed on ${first}$`, 'm'))
    assert.match(output, new RegExp(`^tests +release +passed on ${first}$`, 'm'))
    assert.match(output, new RegExp(`^fleet +release +passed on ${first}$`, 'm'))
    assert.deepEqual((await long()).ran, ['sample'])

    git('clone', '--quiet', '.', '../clone')
    assert.deepEqual((await longIn(join(root, '../clone'))).ran, [])

    write('features/vault/src/index.ts', '// changed')
    assert.deepEqual((await long()).ran, ['agent', 'own'])
    assert.match((await long('--status')).output, new RegExp(`^tests .* ${second}\\+`, 'm'))
    git('checkout', '--quiet', '.')
    assert.deepEqual((await long()).ran, [])
    assert.deepEqual((await long('fleet', '--again')).ran, ['fleet'])
  })

  test('--changed follows the graph of packages, and prints what it left out', async (t) => {
    const { root, first, write, commit, long } = repository(t)
    const listed = async () =>
      (await long('--changed', 'HEAD', '--list')).output.split('would run')[1]?.match(/^\w.*/gm)
    write('features/jobs/src/index.ts', '// changed')
    commit()
    const { code, ran, output } = await long('--changed', first)
    assert.deepEqual([code, ran], [0, ['dependent', 'fleet']], output)
    assert.match(output, /^manual +the change does not concern it$/m)
    assert.match(
      output,
      /^tests +3 of 4 files: features\/vault 1, packages\/base 1, runtime\/node 1$/m,
    )
    assert.match(output, /^mesh +it belongs to the weekly run$/m)

    fs.rmSync(join(root, 'features/vault/src/unused.ts'))
    assert.deepEqual(await listed(), [
      'tests: features/vault/test/d.test.ts',
      'tests: runtime/node/test/c.test.ts',
    ])
    // No rule covers this file, so it counts as core.
    write('features/unknown/src/index.ts', '')
    assert.equal((await listed())?.length, everything.length)
  })

  test('a run goes on after a failure, and only what failed or was skipped runs again', async (t) => {
    const { log, first, long } = repository(t, {
      'features/vault/test/d.test.ts': testOf('own', `t.skip('redis-server is not installed')`),
      'lab/fleet.ts': `${logging('fleet')}console.error('a mail was lost')\nprocess.exit(1)`,
    })
    const { code, ran, output } = await long()
    assert.deepEqual([code, ran], [1, everything], output)
    assert.match(
      output,
      /^tests +\d+ s +FAILED: 4 files\n +must not be skipped here: \S+d\.test\.ts/m,
    )
    assert.match(output, /^fleet +\d+ s +FAILED\n +a mail was lost$/m)
    assert.deepEqual((await long()).ran, ['fleet', 'own'])

    // A failure on the same sources takes an earlier pass back.
    fs.writeFileSync(`${log}.fail`, '')
    assert.match((await long('tests', '--again')).output, /^ +failed: \S+a\.test\.ts › works$/m)
    const failed = new RegExp(`^tests +release +failed on ${first} \\(2 of 4 files\\)$`, 'm')
    assert.match((await long('--status')).output, failed)
  })

  test('a late error is not lost behind the failure of a file in the same process', async (t) => {
    const late = `setTimeout(() => { throw new Error('late') }, 50)`
    const { log, long } = repository(t, { 'runtime/node/test/c.test.ts': testOf('agent', late) })
    fs.writeFileSync(`${log}.fail`, '')
    assert.equal((await long('tests')).code, 1)
    fs.rmSync(`${log}.fail`)
    const { code, ran } = await long('tests')
    assert.deepEqual([code, ran.includes('agent')], [1, true])
  })

  test('an interrupted run goes on where it was', async (t) => {
    const waits = `if (process.env.WAITS) setInterval(() => {}, 1000)`
    const { root, log, environment, ran, long } = repository(t, {
      'lab/fleet.ts': `${logging('fleet')}${waits}`,
    })
    fs.writeFileSync(log, '')
    const env = { ...process.env, ...environment, WAITS: '1' }
    const run = spawn(process.execPath, ['lab/long.ts'], { cwd: root, env, stdio: 'ignore' })
    t.after(() => run.kill())
    await eventually(() => ran().includes('fleet'), { what: 'the last stage' })
    run.kill('SIGINT')
    assert.deepEqual(await once(run, 'exit'), [130, null])
    assert.deepEqual((await long()).ran, ['fleet'])
  })

  test('a pass is not kept if an input was edited meanwhile, even if the edit was undone', async (t) => {
    const { long } = repository(t, {
      'lab/fleet.ts': `${logging('fleet')}fs.writeFileSync('features/jobs/src/index.ts', '')`,
    })
    const { code, output } = await long('fleet')
    assert.equal(code, 1)
    assert.match(output, /^fleet .* has to run again\n +its inputs were edited during the run$/m)
    assert.match((await long('fleet', '--status')).output, /^fleet +release +stale/m)
  })

  test('the weekly run has its own stages, and an advisory failure does not fail it', async (t) => {
    const { code, ran, output } = await repository(t).long('--weekly')
    assert.deepEqual([code, ran], [0, ['mesh']], output)
    assert.match(output, /^absent +\d+ s +failed \(advisory\)\n +it ended with .*ENOENT$/m)
  })

  test('a mistake in the command line is named, and nothing runs', async (t) => {
    const { long } = repository(t)
    for (const [words, message] of [
      [['strom'], /no stage "strom"/],
      [['--changed', 'nowhere'], /"nowhere" is no commit/],
      [['--changed'], /--changed/],
      [['--weekly', 'tests'], /--weekly takes neither/],
    ] as const) {
      const { code, ran, output } = await long(...words)
      assert.deepEqual([code, ran], [2, []])
      assert.match(output.split('\n')[0] ?? '', message)
    }
  })
})
