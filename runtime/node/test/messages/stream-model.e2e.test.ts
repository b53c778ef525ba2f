// The model of streams over real sockets, and a writer whose process is killed.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { test } from 'node:test'
import type { SessionStream } from '@myelin/node'
import { openPair } from './request-world.ts'
import { checkPlans } from './stream-model.ts'

const tcp = '/ip4/127.0.0.1/tcp/0'

for (const address of [tcp, '/ip4/127.0.0.1/udp/0/quic-v1'])
  test(`a stream ends cleanly only after all bytes, over ${address}`, async () => {
    await using pair = await openPair({ listen: [address] })
    await checkPlans(pair, 100)
  })

test('the reader gets an error when the writer is killed', async () => {
  await using pair = await openPair({ listen: [tcp] })
  const opened = Promise.withResolvers<SessionStream>()
  pair.worker.handleStream('file', opened.resolve)
  const program = `const { createAgent } = await import('@myelin/node')
    const agent = await createAgent({ name: 'writer' })
    await agent.join(process.env.INVITATION)
    const stream = await agent.stream('worker', 'file')
    stream.write('half')
    await stream.closed()`
  const words = ['--conditions=@myelin/source', '--input-type=module', '--eval', program]
  const env = { ...process.env, INVITATION: await pair.worker.invite() }
  using child = spawn(process.execPath, words, { env, cwd: import.meta.dirname, stdio: 'ignore' })
  await assert.rejects(
    async () => {
      for await (const _ of await opened.promise) child.kill('SIGKILL')
    },
    { code: 'SESSION_LOST' },
  )
})
