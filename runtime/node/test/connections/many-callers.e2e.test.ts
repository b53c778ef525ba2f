import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { createAgent } from '../../src/index.ts'

test('callers that find an agent busy with handshakes call again', async (t) => {
  // Time stands still at the hub, so it takes no handshake beyond those of its first second.
  let isStopped = true
  const beganMs = systemClock.monotonicMs()
  const clock = {
    ...systemClock,
    monotonicMs: () => (isStopped ? beganMs : systemClock.monotonicMs()),
  }
  await using hub = await createAgent({ name: 'hub', listen: ['/memory/many-callers'], clock })
  await using worker = await createAgent({ name: 'worker' })
  hub.handle('echo', ({ payload }) => payload)
  await worker.join(await hub.invite({ roles: ['member'] }), { roles: ['member'] })
  const codes: string[] = []
  using _watch = worker.sessions.watch((event) => {
    if (event.kind !== 'dial-failed') return
    codes.push(event.code)
    if (codes.length === 2) isStopped = false
  })
  for (let call = 0; call < 260 && isStopped; call += 1) {
    await worker.disconnect(hub.id)
    await worker.request(hub.id, 'echo', Uint8Array.of(1))
  }
  t.diagnostic(`${codes}`)
  assert.deepEqual(codes, ['SESSION_BUSY', 'SESSION_BUSY'])
})
