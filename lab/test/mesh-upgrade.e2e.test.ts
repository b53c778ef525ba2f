// Members of the last release and current ones in one mesh with the full view.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { bundleReleased, releasedCommit } from '../faults/storm/released.ts'

test('released members list, hear and serve current ones', {
  tags: ['slow'],
}, async (t) => {
  const folder = await bundleReleased({ member: 'lab/faults/released-member.ts' })
  if (folder === undefined) return t.skip(`this clone lacks the commit ${releasedCommit}`)
  const key = MeshKey.generate(systemRandom).toText()
  const released = async (name: string, ...bootstrap: string[]) => {
    const child = spawn(process.execPath, [join(folder, 'member.mjs'), name, key, ...bootstrap], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    t.after(() => child.kill('SIGKILL'))
    const [address] = await once(createInterface(child.stdout), 'line')
    return { address, child }
  }
  const current = (name: string, address: string) =>
    createAgent({
      name,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mesh: { isOn: true, admission: 'accept', key },
      discovery: { use: ['bootstrap', 'gossip'], bootstrap: [address] },
    })
  const first = await released('old-1')
  await using ann = await current('ann', first.address)
  const second = await released('old-2', ann.addresses[0] ?? '')
  await using _ben = await current('ben', second.address)
  const mesh = ann.mesh ?? assert.fail()
  for (const name of ['old-1', 'old-2']) {
    const others = async () => ((await ann.request(name, 'json', 0)).payload as string[]).length
    await eventually(async () => (await others()) === 3, { what: `the list of ${name}` })
  }
  await eventually(() => mesh.callable('question').length === 2, { what: 'the subscribers' })
  assert.equal(((await mesh.anycast('members', 'json', 0)).payload as string[]).length, 3)
  const heard = new Set<string>()
  ann.handle('data', ({ payload }) => void heard.add(Buffer.from(payload as Uint8Array).toString()))
  await mesh.publish('question', 0, 'json')
  await eventually(() => heard.size === 2, { what: 'both broadcasts' })
  second.child.stdin.end()
  await eventually(async () => (await mesh.find({ name: 'old-2' })).length === 0, {
    what: 'its end',
  })
})
