// An office whose only way out is Squid, and a hub behind nginx on port 443, under a path.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import {
  answering,
  type Machine,
  Networks,
  skipWithoutNamespaces,
} from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'
import { commandsOf, startNginx } from './company-network.ts'

// Squid takes the word that `skipWithoutTool` passes for no option, and would start.
const missing = ['squid', 'nginx'].find((name) => spawnSync(name, ['-v']).error)
const skip = missing ? `${missing} is not installed` : skipWithoutNamespaces
const toolServer = fileURLToPath(
  new URL('../../../lab/fixtures/shares/puppet-server.mjs', import.meta.url),
)
const password = 'sesame@1'

function startSquid(machine: Machine, folder: string): void {
  writeFileSync(join(folder, 'hosts'), '10.2.0.2 hub.test\n')
  writeFileSync(
    join(folder, 'users'),
    `ann:${spawnSync('openssl', ['passwd', '-apr1', password]).stdout}`,
  )
  writeFileSync(
    join(folder, 'squid.conf'),
    `http_port 10.1.0.1:3128
visible_hostname proxy.test
hosts_file ${folder}/hosts
dns_nameservers 127.0.0.1
pid_filename none
access_log none
cache_log /dev/null
pinger_enable off
auth_param basic program /usr/lib/squid/basic_ncsa_auth ${folder}/users
acl staff proxy_auth REQUIRED
acl web port 443 444
http_access deny !web
http_access allow staff
`,
  )
  // Its shared memory would outlast a kill.
  const script = 'mount -t tmpfs none /dev/shm && exec squid -N -f squid.conf'
  machine.start('unshare', ['--mount', 'sh', '-c', script], { cwd: folder })
}

test('behind Squid, an agent joins, takes a job and uses a tool server', {
  skip,
  tags: ['slow'],
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'company-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  // Squid runs as a user of its own.
  chmodSync(folder, 0o755)
  await using networks = new Networks('office', 'outside')
  const desk = networks.machine('desk', { office: '10.1.0.2' })
  const gate = networks.machine('gate', { office: '10.1.0.1', outside: '10.2.0.1' })
  const server = networks.machine('server', { outside: '10.2.0.2' })
  startSquid(gate, folder)
  startNginx(server, folder)
  const printed: string[] = []
  const hub = commandsOf(server, folder, 'hub', printed)
  const ann = commandsOf(desk, folder, 'ann', printed)
  await Promise.all([
    hub('init --home hub --config hub.toml').ended,
    ann('init --home ann --config ann.toml').ended,
  ])
  await hub(
    'up --listen ws://127.0.0.1:4001 --set announce=wss://hub.test --set websocket.path=/agents',
  ).says(/4001/)
  await eventually(() => answering(desk, '10.1.0.1', [3128]).length > 0)
  const [token] = /myelin-join-\S+/.exec(await hub('invite --role worker --role peer').ended) ?? []
  const proxy = { HTTPS_PROXY: `http://ann:${encodeURIComponent(password)}@10.1.0.1:3128` }

  assert.match(
    await ann(`join ${token}`, { all_proxy: '10.1.0.1:3128' }).ended,
    /hub\.test.*wants a login.*127\.0\.0\.1/s,
  )
  assert.match(await ann('doctor').ended, /latest join.*wants a login.*does not resolve/)
  const causes = {
    'wss://hub.test/other': /at \/other .*404/,
    'wss://hub.test:444': /enable TLS 1\.3/,
    '10.2.0.2:4001': /refuses this destination.*no route/,
  }
  for (const [address, cause] of Object.entries(causes))
    assert.match(await ann(`doctor --dial ${address}`, proxy).ended, cause)

  writeFileSync(join(folder, 'password'), `${password}\n`)
  const settings =
    '--set proxy.url=10.1.0.1:3128 --set proxy.user=ann --set proxy.passwordFile=password'
  assert.match(
    await ann(`join ${token} ${settings}`).ended,
    /joined hub.*at \/dns\/hub\.test\/tcp\/443/s,
  )
  await ann('up --listen 127.0.0.1:0 --set log.level=debug', proxy).says(/connected/)
  ann('work shout -- tr a-z A-Z')
  assert.match(await hub('job submit shout hello --wait').ended, /HELLO/)
  await hub('mcp share tools --to ann --', {}, process.execPath, toolServer).says(/tools/)
  const client = ann('mcp use hub/tools')
  const ask = (id: number, method: string, params: object) =>
    client.input.write(`${JSON.stringify({ jsonrpc: '2.0', id, method, params })}\n`)
  ask(1, 'initialize', { protocolVersion: '2025-06-18' })
  await client.says(/capabilities/)
  ask(2, 'tools/call', { name: 'echo', arguments: { word: 'through' } })
  await client.says(/"word":"through"/)

  assert.doesNotMatch(await ann('doctor', proxy).ended, /latest join/)
  const unit = await ann('service install --print', { ...proxy, NO_PROXY: 'corp.test' }).ended
  assert.match(unit, /NO_PROXY=corp\.test.*EnvironmentFile=\S+proxy\.env/s)
  await ann('status', proxy).ended
  assert.match(
    await ann('config show', { MYELIN_PROXY__URL: proxy.HTTPS_PROXY }).ended,
    /passwordFile/,
  )
  assert.doesNotMatch(printed.join(''), new RegExp(`sesame|${btoa(`ann:${password}`)}`))
})
