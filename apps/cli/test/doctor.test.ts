import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { diskHealth, loadConfiguration } from '@myelin/node'
import { freePort } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'
import { judgeMounts } from '../src/doctor/file-system.ts'
import type { Finding } from '../src/doctor/finding.ts'
import { judgeClock, judgeNode } from '../src/doctor/machine.ts'
import { judgeMulticast } from '../src/doctor/multicast.ts'
import { judgeFirewall, judgePort, judgeReach, placeOf } from '../src/doctor/network.ts'
import { judgePackages } from '../src/doctor/packages.ts'
import { listenFault } from '../src/doctor/probes.ts'
import { judgeQuic } from '../src/doctor/quic.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-doctor-'))
after(() => rmSync(folder, { recursive: true }))

test('multicast is well only if the socket of an agent hears itself, whatever interfaces claim', () => {
  assert.equal(judgeMulticast(undefined, []).state, 'ok')
  const { state, says } = judgeMulticast('cannot send: EADDRNOTAVAIL', ['en0'])
  assert.equal(state, 'warning')
  assert.match(says, /EADDRNOTAVAIL.*not tried.*en0/)
})

test('the clock is held against what lies on the disk and what the system says', () => {
  const nowMs = Date.UTC(2026, 11, 23, 18)
  const judge = (facts: object) =>
    judgeClock({ nowMs, newestFileMs: undefined, isSynchronized: undefined, ...facts }).state
  assert.equal(judge({}), 'ok')
  assert.equal(judge({ newestFileMs: nowMs + 1000, isSynchronized: true }), 'ok')
  assert.equal(judge({ newestFileMs: nowMs + 86_400_000 }), 'fault')
  assert.equal(judge({ isSynchronized: false }), 'warning')
  // A machine without a battery for its clock begins here.
  assert.equal(judge({ nowMs: 0 }), 'fault')
})

test('an old Node.js and a full disk are faults, with a mend', () => {
  assert.deepEqual(
    [judgeNode('26.0.0').state, judgeNode('20.1.0').state, judgeNode('20.1.0').mend?.slice(0, 7)],
    ['ok', 'fault', 'install'],
  )
  const states = [2 ** 34, 2 ** 28, 2 ** 20].map((bytes) => diskHealth(bytes, '.').state)
  assert.deepEqual(states, ['ok', 'warning', 'fault'])
})

test('who reaches an agent follows from where it listens', () => {
  // Documentation addresses (RFC 5737, RFC 3849) stand for public ones.
  const judge = (...addresses: string[]) =>
    judgeReach(
      addresses.flatMap((address) => placeOf(address) ?? []),
      ['127.0.0.1', '::1', '192.168.1.7'],
    )
  assert.match(
    judge('/ip4/0.0.0.0/tcp/4001').says,
    /^the local network can reach it at 192\.168\.1\.7;/,
  )
  assert.equal(judge('/ip4/192.0.2.1/tcp/1').says, 'other machines can reach it at 192.0.2.1')
  assert.equal(judge('/ip6/2001:db8::1/udp/1/quic-v1').state, 'ok')
  for (const address of ['/ip4/127.0.0.1/tcp/1', '/ip6/::1/tcp/1', '/unix/a.sock'])
    assert.equal(judge(address).state, 'warning', address)
})

test('a port that is taken, or may not be listened on, is a fault', async () => {
  const server = createServer()
  const port = await freePort()
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
  const place = { host: '127.0.0.1', port }
  const taken = await listenFault(place)
  assert.deepEqual([taken, judgePort(place, taken).state], ['EADDRINUSE', 'fault'])
  await new Promise((resolve) => server.close(resolve))
  assert.equal(await listenFault(place), undefined)
  assert.equal(judgePort(place, undefined).state, 'ok')
  assert.match(judgePort({ host: '0.0.0.0', port: 80 }, 'EACCES').mend ?? '', /from 1024/)
})

test('rules of the packet filter that shut a port of the agent are a warning', () => {
  // The form is that of the nftables wiki, "Simple ruleset for a server".
  const rules = `table inet filter {
	chain inbound {
		type filter hook input priority filter; policy drop;
		ct state vmap { invalid : drop, established : accept, related : accept }
		tcp dport { 22, 80, 4000-4010 } accept
	}
	chain forward { type filter hook forward priority filter; policy drop; }
}`
  assert.equal(judgeFirewall(rules, [22, 4001]).state, 'ok')
  const { says, mend } = judgeFirewall(rules, [4001, 5000])
  assert.match(says, /block port 5000$/)
  assert.equal(mend, "sudo nft insert rule inet filter inbound tcp dport '{ 5000 }' accept")
  const open = rules.replace('policy drop', 'policy accept')
  assert.equal(judgeFirewall(open, [5000]).state, 'ok')
  const closed = open.replace('ct state', 'tcp dport 5000 reject\n\t\tct state')
  assert.equal(judgeFirewall(closed, [5000]).state, 'warning')
  assert.equal(judgeFirewall('', [5000]).state, 'ok')
})

test('an optional package is a fault only where the configuration uses it', () => {
  const load = (flags: Record<string, string | readonly string[]>) => {
    const loaded = loadConfiguration({ flags })
    assert.ok(loaded.ok)
    return judgePackages(loaded.value, () => false)
  }
  assert.deepEqual(
    load({}).map(({ state }) => state),
    ['ok'],
  )
  const [finding, ...others] = load({ listen: ['/ip4/0.0.0.0/udp/0/quic-v1'] })
  assert.deepEqual([finding?.state, others], ['fault', []])
  assert.match(finding?.mend ?? '', /^myelin install quic/)
})

test('what speaks QUIC is named, with the reasons why nothing better does', () => {
  const own = judgeQuic({ version: '3.5.10' }, true)
  assert.deepEqual([own.state, own.says], ['ok', 'OpenSSL 3.5.10 (inside Node.js), post-quantum'])
  const file = judgeQuic({ version: '3.5.10', file: '/opt/libssl.so.3' }, false)
  assert.match(file.says, /\/opt\/libssl\.so\.3/)
  const reasons = ['the OpenSSL inside Node.js is too old']
  const byPackage = judgeQuic({ reasons }, true)
  assert.equal(byPackage.state, 'ok')
  assert.match(byPackage.says, /@chainsafe\/libp2p-quic.*not post-quantum.*too old/)
  const none = judgeQuic({ reasons }, false)
  assert.equal(none.state, 'warning')
  assert.match(none.mend ?? '', /myelin install quic/)
})

interface Report {
  readonly ok: boolean
  readonly findings: readonly Finding[]
}

async function examine(home: string): Promise<{ readonly code: number; readonly report: Report }> {
  let written = ''
  const write = (text: string | Uint8Array) => {
    written += text
  }
  const code = await runCli(['doctor', '--json', '--home', home], {
    stdout: { write },
    stderr: { write: () => {} },
    environment: {},
    signal: () => new AbortController().signal,
  })
  return { code, report: JSON.parse(written) as Report }
}

test('a home is well when its keys are for this user alone', async () => {
  const home = join(folder, 'alice')
  const config = join(folder, 'myelin.toml')
  const quiet = { write: () => {} }
  const around = { stdout: quiet, stderr: quiet, environment: {} }
  const signal = () => new AbortController().signal
  const words = ['init', 'alice', '--home', home, '--config', config]
  assert.equal(await runCli(words, { ...around, signal }), 0)
  const stateOf = async (about: string) => {
    const { code, report } = await examine(home)
    assert.equal(code, report.ok ? 0 : 1)
    return report.findings.find((one) => one.about === about)?.state
  }
  assert.deepEqual([await stateOf('home'), await stateOf('agent')], ['ok', 'ok'])
  const [key = ''] = readdirSync(home).filter((name) => name.endsWith('.key'))
  utimesSync(join(home, key), new Date(), new Date(Date.now() + 86_400_000))
  assert.equal(await stateOf('clock'), 'fault')
  if (process.platform === 'win32') return
  chmodSync(join(home, key), 0o644)
  assert.equal(await stateOf('home'), 'fault')
  assert.equal((await examine(join(folder, 'nobody'))).code, 1)
})

test('a home on a network file system is named, by the mount that holds it', () => {
  const mounts = [
    '/dev/sda1 / ext4 rw,relatime 0 0',
    'auto.home /data autofs rw 0 0',
    'files:/data /data nfs4 rw,vers=4.2 0 0',
    '/dev/sdb1 /data/local xfs rw 0 0',
    'user@host: /mnt/my\\040disk fuse.sshfs rw 0 0',
    '//user@files/team on /Volumes/our team (smbfs, nodev, nosuid)',
  ].join('\n')
  const typeOf = (path: string) => /\((.*)\)/.exec(judgeMounts(mounts, path)[0]?.says ?? '')?.[1]
  assert.deepEqual(
    ['/data/a', '/data/local/a', '/datas/a', '/mnt/my disk', '/Volumes/our team/a'].map(typeOf),
    ['nfs4', undefined, undefined, 'fuse.sshfs', 'smbfs'],
  )
})
