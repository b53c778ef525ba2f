import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'
import { eventually } from '@myelin/testkit'
import { bridge } from '../src/feature/client/stdio-bridge.ts'

test('a cancelled call is not repeated when the agent is back', async (t) => {
  const path = join(folderOf(t), 'agent.sock')
  const visits: { readonly socket: Socket; readonly calls: number[] }[] = []
  const server = createServer((socket) => {
    const calls: number[] = []
    visits.push({ socket, calls })
    createInterface({ input: socket }).on('line', (line) => {
      const { id, method } = JSON.parse(line)
      if (method === 'tools/call') calls.push(id)
    })
  })
  await once(server.listen(path), 'listening')
  const input = new PassThrough()
  t.after(() => {
    input.end()
    server.close()
  })
  const say = (message: object) => input.write(`${JSON.stringify(message)}\n`)
  const call = (id: number) => say({ id, method: 'tools/call', params: { name: 'wait' } })
  const cancel = (requestId: number) =>
    say({ method: 'notifications/cancelled', params: { requestId } })
  const isThere = Promise.withResolvers<string>()
  void bridge({
    input,
    output: new PassThrough(),
    join: async () => connect(await isThere.promise),
    note() {},
  })
  call(1)
  cancel(1)
  call(2)
  await eventually(() => input.readableLength === 0)
  isThere.resolve(path)
  await eventually(() => visits[0]?.calls.includes(2))
  cancel(2)
  call(3)
  await eventually(() => visits[0]?.calls.includes(3))
  visits[0]?.socket.destroy()
  await eventually(() => visits[1]?.calls.includes(3))
  assert.deepEqual(
    visits.map(({ calls }) => calls),
    [[2, 3], [3]],
  )
})
