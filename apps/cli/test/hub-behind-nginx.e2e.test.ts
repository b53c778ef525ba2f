// A hub behind a real nginx, set up as the guide says, with callers from two networks.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { answering, Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'
import { commandsOf, guide, startNginx } from './company-network.ts'

const skip = spawnSync('nginx', ['-v']).error ? 'nginx is not installed' : skipWithoutNamespaces

test('behind nginx, a hub applies access.deny to its callers, or refuses them all', {
  skip,
  tags: ['slow'],
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'hub-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  await using networks = new Networks('partner', 'denied')
  const server = networks.machine('server', { partner: '10.2.0.2', denied: '10.9.0.1' })
  const [near, far] = [
    networks.machine('near', { partner: '10.2.0.7' }),
    networks.machine('far', { denied: '10.9.0.7' }),
  ]
  far.run('ip', ['route', 'add', 'default', 'via', '10.9.0.1'])
  startNginx(server, folder)
  const hub = commandsOf(server, folder, 'hub', [])
  const [ann, eve] = [commandsOf(near, folder, 'ann', []), commandsOf(far, folder, 'eve', [])]
  const agents = Object.entries({ hub, ann, eve })
  await Promise.all(agents.map(([name, run]) => run(`init --home ${name} -c ${name}.toml`).ended))
  await eventually(() => answering(far, '10.2.0.2', [443]).length > 0)
  const up = /^myelin (up --listen ws.*)/m.exec(guide)?.[1]?.replace('hub.example.org', '10.2.0.2')
  const denying = { MYELIN_ACCESS__DENY: '10.9.0.0/24' }
  const joins = async (caller: typeof hub): Promise<string> =>
    await caller(`join ${/myelin-join-\S+/.exec(await hub('invite').ended)?.[0]}`).ended

  const named = hub(`${up}`, denying)
  await named.says(/^address/m)
  const refusal = await joins(eve)
  assert.match(refusal, /403.*admit your network/)
  assert.doesNotMatch(refusal, /\b404\b/)
  assert.match(await joins(ann), /joined hub/)
  await ann('up --listen 127.0.0.1:0').says(/connected/)
  assert.match(await hub('peers').ended, /ann.*\/ip4\/10\.2\.0\.7\//)
  assert.doesNotMatch(await hub('doctor').ended, /no effect|only this machine/)
  await hub('down').ended
  assert.doesNotMatch(await named.ended, /no effect/)

  await hub('config forget access.trustedProxies').ended
  const unnamed = hub(`${up?.replace(/ --set access\.trustedProxies=\S+/, '')}`, denying)
  await unnamed.says(/access\.deny has no effect.*access\.trustedProxies/)
  await unnamed.says(/^address/m)
  assert.match(await joins(eve), /403.*admit your network/)
  for (const command of ['status', 'doctor'])
    assert.match(await hub(command).ended, /access\.deny has no effect/)
  await hub('down').ended
  await unnamed.ended

  const allowing = hub(`${up?.replace(/ --set access\.trustedProxies=\S+/, '')}`, {
    MYELIN_ACCESS__ALLOW: '10.2.0.0/24',
  })
  await allowing.says(/^address/m)
  const late = commandsOf(far, folder, 'late', [])
  await late('init --home late -c late.toml').ended
  assert.match(await joins(late), /403.*admit your network/)
})
