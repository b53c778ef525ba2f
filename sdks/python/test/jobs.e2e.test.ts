// Jobs across languages: workers in Python with a submitter in TypeScript, and the reverse.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { skipWithoutPython as skip, startPython } from './python-program.ts'

const values = [null, 2n ** 63n, 0.5, Uint8Array.of(1), { é: [] }]

test('Python and TypeScript work on each other’s jobs', { skip }, async () => {
  await using opened = new AsyncDisposableStack()
  const host = opened.use(await createAgent({ name: 'host', listen: ['/ip4/127.0.0.1/tcp/0'] }))
  const python = startPython(['job_peer.py', await host.invite({ roles: ['member'] })], opened)
  const id: AgentId = await python.read()

  const job = await host.jobs.submit('python', values)
  assert.deepEqual(await Array.fromAsync(job), values)
  const { value, worker } = await job.signedResult()
  assert.deepEqual([value, worker], [{ submitter: host.id }, id])

  const endless = await host.jobs.submit('python-endless')
  let count = 0
  for await (const _ of endless) if (++count === 1) await endless.cancel()
  assert.equal(await python.read(), 'JOB_CANCELLED')

  const inputs: unknown[] = []
  host.jobs.work<unknown[]>('typescript', function* ({ input }) {
    inputs.push(input)
    yield* input
  })
  // First Python's agent keeps the queue, and then the host.
  for (const at of ['', 'host']) {
    python.tell(at)
    const parts = "[None, 9223372036854775808, 0.5, b'\\x01', {'é': []}]"
    assert.deepEqual(await python.read(), [parts, null, host.id])
  }
  assert.deepEqual(inputs, [values, values])
  assert.equal((await host.jobs.list({ queue: 'typescript' })).length, 1)
})
