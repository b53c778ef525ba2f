// The settings `proxy.*` reach every HTTP client of an agent and of the commands. Nothing is tried
// directly, so no name reaches the system's resolver.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { Member } from '@myelin/fixtures/command/member'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { companyProxy } from '@myelin/fixtures/http/company-proxy'
import { encodeNoteKey } from '@myelin/guard/audit'
import { eventually, freePort } from '@myelin/testkit'

const slow = { tags: ['slow'] }

async function office(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'myelin-http-'))
  t.after(() => rmSync(root, { recursive: true, force: true }))
  const proxy = await companyProxy(t, { login: 'ann:sesame' })
  const passwordFile = join(root, 'password')
  writeFileSync(passwordFile, 'sesame\n')
  const environment = {
    HOME: root,
    MYELIN_PROXY__URL: proxy.url,
    MYELIN_PROXY__USER: 'ann',
    MYELIN_PROXY__PASSWORD_FILE: passwordFile,
    VAULT_TOKEN: 'token',
  }
  const options = { cwd: root, environment }
  const run = async (line: string) => {
    const { stdout, stderr } = await runMyelin(line.split(' '), options)
    return stdout + stderr
  }
  const start = (line: string) => startMyelin(line.split(' '), options)
  /** A home whose identity key is in a provider. The provider is asked before the file is read. */
  const initProvided = async (): Promise<void> => {
    await run('init lab')
    renameSync(join(root, '.myelin/agent.key'), join(root, '.myelin/static.key'))
  }
  const asked = (pattern: RegExp) =>
    eventually(() => proxy.asked.some((one) => pattern.test(one)), {
      what: `${pattern} at the proxy`,
    })
  return {
    root,
    proxy,
    passwordFile,
    run,
    start,
    initProvided,
    asked,
    options,
    closed: await freePort(),
  }
}

test(
  'an agent and a command enrol through the proxy, and a new password counts at once',
  slow,
  async (t) => {
    const { root, proxy, passwordFile, run, start, asked, closed } = await office(t)
    const ca = new Member(root, 'ca')
    await ca.ok('ca', 'init', '--url', `http://lists.test:${closed}`)
    await ca.ok('ca', 'intermediate', 'europe')
    const serve = 'ca serve --http 127.0.0.1:0 --https 127.0.0.1:0 --host ca.test --json'
    await using server = startMyelin(serve.split(' '), { cwd: join(root, 'ca') })
    const at = `https://ca.test:${new URL(JSON.parse(await server.line(/https/)).https).port}`
    const token = async () => (await ca.json('ca', 'token', 'lab', '--at', at)).token
    assert.match(await run(`ca enrol ${await token()}`), /agent\.pem/)
    await run('init lab')
    writeFileSync(passwordFile, 'old')
    await using agent = start('up --set certificates.admission=accept')
    await agent.line(/^agent /)
    const enrol = `enrol ${await token()}`
    for (const _ of [1, 2])
      assert.match(await run(enrol), /refuses the login.*not sent again for 15 min/)
    assert.equal(proxy.logins.filter((login) => login === 'ann:old').length, 1)
    writeFileSync(passwordFile, 'sesame')
    assert.doesNotMatch(await run(enrol), /error/)
    await asked(/^GET http:\/\/lists\.test/)
  },
)

test(
  'a service that fails on a refused login stays until the pause is over, or it is stopped',
  slow,
  async (t) => {
    const { proxy, passwordFile, run, initProvided, options, closed } = await office(t)
    await initProvided()
    writeFileSync(passwordFile, 'old')
    const up = `up --set keys.provider=vault --set keys.address=https://vault.test:${closed}`
    assert.match(await run(up), /not sent again for 15 min/)
    const asService = ['-c', 'SYSTEMD_EXEC_PID=$$ exec "$@"', 'sh', commandProgram, ...commandWords]
    const service = spawn('/bin/sh', [...asService, ...up.split(' ')], {
      cwd: options.cwd,
      env: options.environment,
    })
    t.after(() => service.kill('SIGKILL'))
    let errors = ''
    service.stderr.on('data', (chunk) => (errors += chunk))
    await eventually(() => errors.includes('ends only after the pause'))
    assert.deepEqual([service.exitCode, proxy.logins.length], [null, 2])
    service.kill()
    assert.deepEqual(await once(service, 'exit'), [1, null])
  },
)

test('settings with an error stop a command, because they may name a proxy', slow, async (t) => {
  const { root, proxy, run, closed } = await office(t)
  writeFileSync(join(root, 'myelin.toml'), '[log]\nlevle = "info"\n')
  const vault = `--set keys.provider=vault --set keys.address=https://127.0.0.1:${closed}`
  assert.match(await run(`ca init ${vault}`), /CLI_CONFIGURATION.*log\.levle/s)
  assert.deepEqual(proxy.asked, [])
})

test('the clients for a key server take the proxy', slow, async (t) => {
  const { run, initProvided, closed } = await office(t)
  const vault = `--set keys.provider=vault --set keys.address=https://vault.test:${closed}`
  const lines = [`keys list ${vault}`, `ca init ${vault}`, `init lab ${vault}`]
  for (const line of lines)
    assert.match(await run(line), /KEYSTORE_PLACE.*through http:.*HTTP 503/, line)
  await initProvided()
  assert.match(await run(`up ${vault}`), /KEYSTORE_PLACE.*through http:.*HTTP 503/)
})

test(
  'the clients for witnesses, Rekor, ACME, etcd and tool servers take the proxy',
  slow,
  async (t) => {
    const { root, run, start, asked, closed } = await office(t)
    const key = encodeNoteKey({
      name: 'witness.test',
      kind: 'note',
      publicKey: new Uint8Array(32).fill(9),
    })
    await run('init lab')
    const { publicKey } = generateKeyPairSync('ed25519')
    writeFileSync(join(root, 'rekor.pem'), publicKey.export({ type: 'spki', format: 'pem' }))
    writeFileSync(
      join(root, 'myelin.toml'),
      `listen = ["/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/tcp/0/htx"]
[htx]
name = "www.test"
acme = "https://acme.test:${closed}/directory"
[audit]
mode = "required"
checkpointIntervalMs = 1000
rekorUrl = "https://rekor.test:${closed}"
rekorKeyFile = "rekor.pem"
witnesses = ["https://witness.test:${closed}#${key}"]`,
    )
    await using agent = start('up')
    await agent.line(/^address /)
    await using _cluster = start(`cluster start --at etcd://etcd.test:${closed}`)
    await using sharing = start(
      `mcp share search --role peer --url http://tools.test:${closed}/mcp`,
    )
    await sharing.line(/search/)
    const bob = new Member(root, 'bob')
    await bob.ok('init', 'bob')
    const { token, agent: lab } = {
      ...JSON.parse(await run('status --json')),
      ...JSON.parse(await run('invite --json')),
    }
    await bob.ok('join', token)
    const input = `${JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'initialize', params: {} })}\n`
    const calling = runMyelin(['mcp', 'use', `${lab}/search`], { cwd: join(root, 'bob'), input })
    for (const host of ['acme', 'etcd', 'witness', 'rekor', 'tools'])
      await asked(new RegExp(`^CONNECT ${host}\\.test`))
    assert.match((await calling).stdout, /cannot be reached/)
    for (const line of ['audit anchor', 'audit verify --anchored'])
      assert.match(
        await run(`${line} --rekor http://rekor.test:${closed}`),
        /rekor_unreachable.*through http:/,
      )
  },
)
