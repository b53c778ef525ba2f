// A server that is silent because a large value is still on its way to it.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { etcdServer } from '@myelin/fixtures/servers/servers'
import { skipWithoutTool } from '@myelin/testkit'
import { openKeyValues } from '../src/index.ts'

/** The large request of each connection is held back for this long, in ms. */
const uploadMs = 1600

test('a large value reaches etcd over a slow uplink', {
  skip: skipWithoutTool('etcd'),
}, async (t) => {
  await using server = await etcdServer()
  const link = createServer((near) => {
    const far = connect(Number(new URL(server.url).port), '127.0.0.1')
    for (const socket of [near, far]) socket.on('error', () => {})
    near.on('close', () => far.destroy())
    near.pipe(far).pipe(near)
    near.on('data', function slowDown() {
      if (near.bytesRead < 100_000) return
      near.off('data', slowDown).unpipe(far)
      clock.setTimer(uploadMs, () => near.pipe(far))
    })
  }).listen(0, '127.0.0.1')
  t.after(() => void link.close())
  await once(link, 'listening')
  const url = `etcd://127.0.0.1:${(link.address() as AddressInfo).port}`
  await using values = await openKeyValues({ url, clock })
  await values.put('values/large', new Uint8Array(1_000_000))
  assert.equal((await values.get('values/large'))?.value.length, 1_000_000)
})
