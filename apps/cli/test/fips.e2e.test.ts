// The `myelin` command under the real FIPS provider, and OpenSSL's view of its TLS.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { runTool, skipWithoutTool, toolsFolder, verifies } from '@myelin/testkit'

verifies('R105')

const file = join(toolsFolder(), 'fips', 'fips.cnf')
const skip = existsSync(file)
  ? skipWithoutTool('openssl-hybrid')
  : 'the FIPS provider is not installed'
const slow = { skip, tags: ['slow'] }
const root = mkdtempSync(join(tmpdir(), 'myelin-fips-command-'))
after(() => rmSync(root, { recursive: true, force: true }))

function folder() {
  const cwd = mkdtempSync(join(root, 'agent-'))
  const user = { HOME: cwd, MYELIN_PASSPHRASE: 'a long passphrase' }
  const environment = { ...user, NODE_OPTIONS: `--enable-fips --openssl-config=${file}` }
  const fips = (line: string, input = '') => runMyelin(line.split(' '), { cwd, environment, input })
  return {
    cwd,
    fips,
    plain: (line: string) => runMyelin(line.split(' '), { cwd, environment: user }),
    start: (line: string) => startMyelin(line.split(' '), { cwd, environment }),
    done: async (line: string, input = '') => {
      const { code, stdout, stderr } = await fips(line, input)
      assert.equal(code, 0, stderr)
      return stdout
    },
  }
}

test('init names the mode, and leaves nothing if the process has the other', slow, async () => {
  const { cwd, fips, plain } = folder()
  assert.match((await fips('init')).stderr, /FIPS mode, which has no X25519.*init --fips/s)
  assert.match((await plain('init --fips')).stderr, /CRYPTO_FIPS_PROVIDER.*openssl-provider-fips/s)
  assert.ok(!readdirSync(cwd).some((name) => name.includes('myelin')))
  assert.match((await fips('a2a clean')).stderr, /"a2a" is not available in FIPS mode/)
  const shared = await fips('ca init --members bob,cem --threshold 2')
  assert.match(shared.stderr, /members_unsupported: FIPS mode/)
  assert.match((await fips('credential')).stderr, /"credentials" is not available in FIPS mode/)
})

test('an agent is examined, saved and restored, and needs the provider', slow, async () => {
  const { cwd, done, fips, plain, start } = folder()
  const { agent } = JSON.parse(await done('init --fips --json'))
  const { findings } = JSON.parse(await done('doctor --json'))
  const [provider, off] = findings.filter(({ about }: { about: string }) => about === 'fips')
  assert.match(provider.says, /self-tests passed: SHA-256.*ML-KEM-768/)
  assert.match(off.says, /groups.*QUIC/)
  assert.deepEqual(JSON.parse(await done('lint --json')).issues, [])
  assert.match((await fips('keys post-quantum')).stderr, /FIPS mode has no post-quantum auth/)
  const without = await plain('doctor')
  assert.equal(without.code, 1)
  assert.match(without.stdout, /openssl-provider-fips/)
  await done('backup saved')
  assert.match(readFileSync(join(cwd, 'saved', 'backup.json'), 'utf8'), /"pbkdf2"/)
  rmSync(join(cwd, '.myelin'), { recursive: true })
  await done('restore saved')
  {
    await using daemon = start('up --listen /ip4/127.0.0.1/tcp/0')
    await daemon.line(new RegExp(`/p2p/${agent}`))
  }
  assert.match((await plain('up --set crypto.isFips=false')).stderr, /belongs to an agent in FIPS/)
})

test('agents enrol with an authority, and TLS has only approved groups', slow, async () => {
  const [authority, alice, bob] = [folder(), folder(), folder()]
  await authority.done('ca init --organization Example')
  await authority.done('ca intermediate europe')
  await using server = authority.start('ca serve --http 127.0.0.1:0 --https 127.0.0.1:0')
  const [url] = /https:\/\/[\d.:]+/.exec(await server.line(/https:\/\//)) ?? []
  const enrol = async (agent: typeof alice, name: string) => {
    await agent.done(`init ${name} --fips`)
    await agent.done('enrol -', await authority.done(`ca token ${name} --at ${url} --can all`))
  }
  await Promise.all([enrol(alice, 'alice'), enrol(bob, 'bob')])
  const accept = '--set certificates.admission=accept'
  await using daemon = bob.start(`up ${accept} --listen /ip4/127.0.0.1/tcp/0/tls`)
  const listening = /\/ip4\/127\.0\.0\.1\/tcp\/(\d+)\/tls\/p2p\/\w+/
  const [address, port] = listening.exec(await daemon.line(listening)) ?? []
  assert.match(await alice.done(`request ${address} echo hello ${accept}`), /hello/)

  const chacha = ['-tls1_3', '-ciphersuites', 'TLS_CHACHA20_POLY1305_SHA256', '-groups', 'P-256']
  for (const host of [`127.0.0.1:${port}`, new URL(url ?? '').host]) {
    const greet = async (...words: string[]) =>
      (await runTool('openssl-hybrid', ['s_client', '-brief', '-connect', host, ...words])).stderr
    for (const group of ['SecP384r1MLKEM1024', 'SecP256r1MLKEM768'])
      assert.match(await greet('-groups', `X25519:${group}`), new RegExp(`group: ${group}`))
    for (const words of [['-groups', 'X25519'], ['-groups', 'X25519MLKEM768'], chacha])
      assert.match(await greet(...words), /handshake failure/)
  }
})
