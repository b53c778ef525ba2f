import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createAgent, startAgentWorkers } from '@myelin/node'

test('workers sign with the hybrid key of their home, by which peers know the agent', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-hybrid-'))
  const options = { home: join(folder.path, 'alice'), listen: ['/ip4/127.0.0.1/tcp/0'] }
  await using bob = await createAgent()
  {
    await using alice = await createAgent({ ...options, keys: { hybridRecords: true } })
    await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  }
  const module = new URL('./worker-module.ts', import.meta.url)
  await using workers = await startAgentWorkers({ ...options, module, workers: 1 })
  await bob.disconnect(workers.id)
  assert.equal((await bob.connect(workers.addresses[0] ?? '')).agent, workers.id)
})
