// Commands find the settings of a home from any folder.

import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { cryptoEnvironment } from '../src/running/service-crypto.ts'

const slow = { tags: ['slow'] }
const root = realpathSync(mkdtempSync(join(tmpdir(), 'myelin-home-settings-')))
after(() => rmSync(root, { recursive: true, force: true, maxRetries: 10 }))
const strict = '[session]\npostQuantumPeers = "require"\n'

function folder(variables = {}) {
  const cwd = mkdtempSync(join(root, 'folder-'))
  const options = { cwd, environment: { HOME: cwd, ...variables } }
  const run = (line: string) => runMyelin(line.split(' '), options)
  const done = async (line: string) => {
    const { code, stdout, stderr } = await run(line)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const shown = async (words: string) =>
    JSON.parse(await done(`config show --json ${words}`)).configuration
  return { cwd, run, done, shown, start: (line: string) => startMyelin(line.split(' '), options) }
}

test('a home has its own file, and that of the working folder weakens nothing', slow, async () => {
  const [ann, other] = [folder(), folder()]
  const home = join(folder().cwd, 'home')
  await ann.done(`init ann --home ${home} --config ann.toml`)
  appendFileSync(join(ann.cwd, 'ann.toml'), `${strict}[mailbox]\nfile = "mail.db"\n`)
  for (const first of ['', 'home = "bob"\nname = "bob"\n']) {
    writeFileSync(join(other.cwd, 'myelin.toml'), first + strict.replace('require', 'pin'))
    const { name, session, mailbox } = await other.shown(`--home ${home}`)
    assert.deepEqual(
      [name, session.postQuantumPeers, mailbox.file],
      ['ann', 'require', join(ann.cwd, 'mail.db')],
    )
  }
  const { session } = await other.shown(`--home ${home} --set session.postQuantumPeers=pin`)
  assert.equal(session.postQuantumPeers, 'pin')
})

test(
  'the file of a later release replaces the earlier, but not its requirements',
  slow,
  async () => {
    const [first, second] = [folder(), folder()]
    const home = join(folder().cwd, 'home')
    await first.done(`init ann --home ${home}`)
    writeFileSync(join(first.cwd, 'myelin.toml'), `${strict}[metrics]\nport = 9464\n`)
    writeFileSync(join(second.cwd, 'myelin.toml'), '[log]\nlevel = "warn"\n')
    assert.equal((await folder().shown(`--home ${home}`)).metrics.port, 9464)
    const { metrics, session } = await second.shown(`--home ${home}`)
    assert.deepEqual([metrics.port, session.postQuantumPeers], [0, 'require'])
  },
)

test('the linter reads the file of a home from another folder', slow, async () => {
  const ann = folder()
  await ann.done('init')
  appendFileSync(join(ann.cwd, 'myelin.toml'), '[session]\nrequireHybrid = false\n')
  assert.match(
    (await folder().run(`lint --home ${ann.cwd}/.myelin`)).stdout,
    /myelin\.toml:\d+.*requireHybrid/s,
  )
})

test(
  'a home starts without the file of init, but not if that has named a store',
  slow,
  async () => {
    for (const more of ['', '[mailbox]\nfile = "elsewhere.db"\n']) {
      const { cwd, run, done } = folder()
      await done('init')
      appendFileSync(join(cwd, 'myelin.toml'), more)
      await done('inbox')
      rmSync(join(cwd, 'myelin.toml'))
      assert.equal((await run('inbox')).code === 0, more === '')
    }
  },
)

test('a lost file stops the start, and what it has required can be withdrawn', slow, async () => {
  const { cwd, run, done, start } = folder()
  await done('init')
  appendFileSync(join(cwd, 'myelin.toml'), strict)
  await done('trust list')
  assert.match((await run('config forget session')).stderr, /myelin\.toml; remove it there/)
  rmSync(join(cwd, 'myelin.toml'))
  assert.match(
    await done('config show'),
    /postQuantumPeers +require +the home, from .*myelin\.toml/,
  )
  for (const command of ['up', 'inbox']) {
    const { code, stderr } = await run(command)
    assert.notEqual(code, 0)
    assert.match(stderr, /last started with .*myelin\.toml, which is gone.*--config/s)
  }
  writeFileSync(join(cwd, 'empty.toml'), '')
  {
    await using up = start('up --config empty.toml')
    assert.match(await up.line(/requirement-kept|agent-started/), /myelin config forget/)
    await up.line(/agent-started/)
  }
  await done('inbox')
  await done('config forget session')
  assert.match(await done('config show'), /postQuantumPeers +pin +default/)
})

test("a training does not start without the requirements of the folder's agent", slow, async () => {
  const { cwd, run, done, start } = folder({ MYELIN_PASSPHRASE: 'a long passphrase' })
  await done('init')
  appendFileSync(join(cwd, 'myelin.toml'), strict)
  {
    await using up = start('up --set access.deny=192.0.2.0/24')
    await up.line(/agent-started/)
  }
  for (const home of ['', ' --home study']) {
    const { code, stderr } = await run(`learn start --agents 2${home}`)
    assert.notEqual(code, 0)
    assert.match(stderr, /requires access\.deny, session\.postQuantumPeers.*pass --home/)
  }
  await using within = start('learn start --agents 2 --home .myelin')
  assert.match(await within.line(/error|myelin-join-/), /myelin-join-/)
})

test('a swarm of own processes runs in a folder with requirements', slow, async () => {
  const { cwd, done } = folder()
  await done('init')
  appendFileSync(join(cwd, 'myelin.toml'), strict)
  const rows = Array.from({ length: 200 }, (_, at) => `${at % 17},${(at % 17) * 3 + (at % 5)}`)
  writeFileSync(join(cwd, 'fees.csv'), ['size,fee', ...rows].join('\n'))
  for (const data of ['--examples 200', '--data fees.csv --target fee'])
    assert.equal(JSON.parse(await done(`swarm --agents 1 --rounds 1 --json ${data}`)).agents, 1)
})

test('a service gets the options of the cryptography, and no others', () => {
  const NODE_OPTIONS =
    '--require "x --force-fips" --enable_fips --openssl-config "/etc/my ssl.cnf" --inspect'
  assert.deepEqual(cryptoEnvironment({ NODE_OPTIONS, OPENSSL_MODULES: '/lib/ossl' }), {
    NODE_OPTIONS: '--enable-fips "--openssl-config=/etc/my ssl.cnf"',
    OPENSSL_MODULES: '/lib/ossl',
  })
  assert.deepEqual(cryptoEnvironment({ NODE_OPTIONS: '--inspect' }), {})
})
