import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { dialDoor } from '@myelin/fixtures/agents/door-client'
import { createAgent, openDoor } from '@myelin/node'
import { encodeFrame, op } from '../../../../packages/door/src/protocol/door-frame.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
const path = join(folder, 'door.sock')
const agent = await createAgent()
const door = openDoor(agent)
await door.listen(path)
after(async () => {
  await door[Symbol.asyncDispose]()
  await agent.close()
  rmSync(folder, { recursive: true })
})

const fieldsBeyondFrame = encodeFrame({ op: op.call, id: 2, type: 'status' })
fieldsBeyondFrame.writeUInt16BE(0xff, 6)

/** What programs must not send, and what they said before. */
const faults: Readonly<Record<string, { readonly hello?: string; readonly bytes?: Buffer }>> = {
  'a frame before hello': { hello: '', bytes: encodeFrame({ op: op.call, id: 1, type: 'status' }) },
  'another version': { hello: '{"version":2}' },
  'a hello that is not JSON': { hello: 'version 1' },
  'an unknown operation': { bytes: encodeFrame({ op: 99, id: 2 }) },
  'a number of the agent': { bytes: encodeFrame({ op: op.call, id: 2 ** 31, type: 'status' }) },
  'a frame that is too long': { bytes: Buffer.from('ffffffff', 'hex') },
  'fields that are longer than their frame': { bytes: fieldsBeyondFrame },
}

for (const [what, { hello, bytes }] of Object.entries(faults)) {
  test(`${what} ends the connection of a program with a reason`, async () => {
    const program = dialDoor(path, hello)
    if (hello === undefined) assert.equal(await program.outcome(), 'ok')
    if (bytes !== undefined) program.write(bytes)
    const reason = await program.next()
    assert.deepEqual([reason?.op, reason?.id], [op.fail, 0])
    assert.match(`${reason?.payload}`, /^\{"code":"NODE_DOOR"/)
    assert.equal(await program.next(), undefined)
  })
}

test('a wrong option fails one operation, and the connection goes on', async () => {
  const program = dialDoor(path)
  assert.equal(await program.outcome(), 'ok')
  program.send({ op: op.listen, id: 2, type: 'task', options: '{"colour":"red"}' })
  assert.equal(await program.outcome(), 'NODE_DOOR')
  program.send({ op: op.listen, id: 3, type: 'task' })
  assert.equal(await program.outcome(), 'ok')
})
