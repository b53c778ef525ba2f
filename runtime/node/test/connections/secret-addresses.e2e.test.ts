// The keys in addresses of agents behind a web site reach only those who need them.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { dialDoor } from '@myelin/fixtures/agents/door-client'
import { calling } from '@myelin/fixtures/agents/door-world'
import { createAgent, localControl, openDoor } from '@myelin/node'
import { AgentHealth } from '../../../agent/src/parts/agent-health.ts'

test('a ticket key reaches no limited program, no list of machines and no health line', {
  tags: ['slow'],
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const hidden = { listen: ['/ip4/127.0.0.1/tcp/0/ws/htx'], htx: { site: folder } }
  await using host = await createAgent({ name: 'host', ...hidden })
  await using peer = await createAgent({ name: 'peer', ...hidden })
  await host.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
  const [own, theirs] = [host, peer].map(
    ({ addresses }) => new RegExp(/\/htx\/([\w-]{54})/.exec(addresses[0] ?? '')?.[1] as string),
  ) as [RegExp, RegExp]
  await using door = openDoor(host)
  await door.listen(join(folder, 'door.sock'))
  const heardBy = async (limits: object, call: string) => {
    const program = dialDoor(join(folder, 'door.sock'), JSON.stringify({ version: 1, ...limits }))
    program.send({ id: 2, ...calling(call, call === 'explain' ? { to: peer.id } : {}) })
    return [`${(await program.next())?.payload}`, `${(await program.next())?.payload}`] as const
  }
  for (const answer of await heardBy({}, 'status')) assert.match(answer, own)
  for (const answer of await heardBy({ types: ['data'] }, 'status'))
    assert.match(answer, /\/ws\/htx\/\*\*\*\/p2p\//)
  const [, explained] = await heardBy({}, 'explain')
  assert.match(explained, /\/ws\/htx/)
  assert.doesNotMatch(explained, theirs)

  await host.disconnect(peer.id)
  await using control = localControl({ agent: host, clock: systemClock })
  const { machines } = await control.call('status', {})
  assert.match(machines?.[0]?.address ?? '', /\/ws\/htx\/\*\*\*/)

  const says = `${peer.addresses[0]} and nats://me:hunter2@broker do not answer`
  const line = { about: 'some', state: 'fault', says, mend: says } as const
  const health = new AgentHealth([async () => [line]], { read: () => {} } as never)
  for (const secret of [theirs, /hunter2/])
    assert.doesNotMatch(JSON.stringify(await health.report()), secret)
})
