// The settings of a domain.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { createAgent, loadConfiguration } from '@myelin/node'
import { domainSettings, hostSettings, waysOut } from '../../src/feature/domain-settings.ts'
import { lastingSwarm } from './lasting-swarm.ts'

function homeWith(t: TestContext, toml: string): string {
  const home = mkdtempSync(join(tmpdir(), 'myelin-dark-'))
  t.after(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, 'dark', 'shop'), { recursive: true, mode: 0o700 })
  writeFileSync(join(home, 'dark', 'shop', 'myelin.toml'), toml, { mode: 0o600 })
  return home
}

test('each group of settings is allowed for domains, or refused with a reason', () => {
  const loaded = loadConfiguration()
  assert.ok(loaded.ok)
  const classes: readonly string[] = [...domainSettings, ...waysOut, ...hostSettings]
  for (const group of Object.keys(loaded.value))
    assert.equal(
      classes.filter((name) => name === group).length,
      1,
      `classify ${group} in domain-settings.ts`,
    )
  const allowed = [...loaded.origins.keys()].filter(
    (path) =>
      domainSettings.some((group) => path.startsWith(`${group}.`)) && !waysOut.includes(path),
  )
  const remote = /\.(?:url|host|port|listen|address|broker)|Url|Host|Port|Listen|Address|Broker/
  assert.deepEqual(
    allowed.filter((path) => remote.test(path)),
    [],
  )
})

test('a domain has the settings of its options and its file, and one of its host', async (t) => {
  const home = homeWith(
    t,
    '[limits]\nsessionsMax = 7\nhandshakesPendingMax = 8\n[mesh]\nisOn = false',
  )
  const session = { timestampWindowMs: 123_000, heartbeatIntervalMs: 4_321 }
  await using host = await createAgent({ home, session })
  const shop = await host.network.dark.open({ name: 'shop', limits: { sessionsMax: 9 } })
  const { limits, session: own } = shop.agent.configuration
  assert.deepEqual([limits.sessionsMax, limits.handshakesPendingMax], [9, 8])
  assert.deepEqual([own.timestampWindowMs, own.heartbeatIntervalMs], [123_000, 30_000])
  assert.equal(own.cipherOrder, 'listed')
})

test('settings that lead out of a domain are refused by name', async (t) => {
  const toml = 'listen = ["/memory/dark-settings.1"]\n[dtn]\nisOn = true\n[log]\nlevel = "debug"'
  await using host = await createAgent({ home: homeWith(t, toml) })
  const { dark } = host.network
  const message =
    /have listen, .*way out.*myelin\.toml.*have log\.level, .*its host.*have dtn\.isOn/
  await assert.rejects(dark.open({ name: 'shop' }), { code: 'NODE_CONFIGURATION', message })
  for (const [options, path] of [
    [{ mesh: { isOn: true } }, /have mesh,/],
    [{ transports: [] }, /have transports,/],
    [{ jobs: { at: 'redis://127.0.0.1:1' } }, /have jobs\.at,/],
  ] as const)
    await assert.rejects(dark.open({ name: 'other', ...options }), path)
  assert.deepEqual([dark.domains, await dark.stored()], [[], ['shop']])
})

test('a domain answers a caller whose clock differs as much as its host allows', {
  tags: ['slow'],
}, async () => {
  const settings = { session: { timestampWindowMs: 600_000 } }
  const { simulation, agent, complete, open } = await lastingSwarm(4, { settings })
  const shop = await open('fay')
  simulation.host('ann').skew(8 * 60_000)
  await complete(agent('ann').request(shop.address, 'echo', Uint8Array.of(1)))
})
