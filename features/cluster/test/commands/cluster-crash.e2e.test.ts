// Clusters whose members are killed, stand still and lose packets while clients use them. `npm run lab -- crash cluster` does the same
// for as long as one likes.

import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually, freePort, verifies } from '@myelin/testkit'
import { ClusterMember } from '../../../../lab/faults/crash/cluster/member.ts'
import { clusterRounds, found } from '../../../../lab/faults/crash/cluster/rounds.ts'

test('what clients of a cluster are told stays true although its members are killed', async () => {
  verifies('R043', 'R045')
  const { faults, calls, counts } = await clusterRounds({ rounds: 2 })
  assert.deepEqual(faults, [])
  assert.ok(calls > 0 && counts.kills >= 2, `${calls} calls, ${counts.kills} kills`)
})

test('the same holds for a cluster that tolerates lies', async () => {
  verifies('R042')
  const { faults, calls } = await clusterRounds({ rounds: 1, tolerates: 'lies' })
  assert.deepEqual(faults, [])
  assert.ok(calls > 0)
})

test('a member whose log is damaged gets it again from the others, and counts then', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-damaged-'))
  const members: ClusterMember[] = []
  try {
    for (const name of ['a', 'b', 'c']) {
      const address = `/ip4/127.0.0.1/tcp/${await freePort()}`
      members.push(new ClusterMember({ name, folder, address, machine: undefined }))
    }
    const [a, b, c] = members as [ClusterMember, ClusterMember, ClusterMember]
    await found(members)
    const put = (member: ClusterMember, value: string) =>
      member.control?.call('cluster-put', { key: 'rate', value: Buffer.from(value) })
    await put(a, 'AAAA')
    await c.kill()
    const cluster = join(c.home, 'cluster')
    const log = readdirSync(cluster).find((name) => name.startsWith('log-')) ?? ''
    const bytes = readFileSync(join(cluster, log))
    bytes.writeUInt8(bytes.readUInt8(20) ^ 1, 20)
    writeFileSync(join(cluster, log), bytes)
    await put(a, 'BBBB')
    await c.start()
    await eventually(
      async () => (await c.control?.call('cluster-status', {}))?.isRecovering === false,
      { withinMs: 60_000 },
    )
    assert.deepEqual(readFileSync(join(cluster, `damaged-${log}`)), bytes)
    // The cluster needs it now.
    await b.kill()
    assert.equal((await put(a, 'CCCC'))?.isDone, true)
    const read = await c.control?.call('cluster-get', { key: 'rate' })
    assert.equal(new TextDecoder().decode(read?.value), 'CCCC')
  } finally {
    await Promise.all(members.map((member) => member.kill()))
    rmSync(folder, { recursive: true })
  }
})
