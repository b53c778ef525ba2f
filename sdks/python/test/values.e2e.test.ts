// Text between Python and TypeScript, whether the receiver reads its type as JSON or as bytes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, jsonType, registerBytes } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { skipWithoutPython, startPython } from './python-program.ts'

const texts = ['Paris', '42', '-1e3\n', 'null', '', ' ', '"so"', '{"a":1}', '[x] ü', '\ufeff1']
const pathsOfPeer = 6

test('text stays text on every path', { skip: skipWithoutPython }, async () => {
  await using opened = new AsyncDisposableStack()
  const node = opened.use(await createAgent({ name: 'node', listen: ['/ip4/127.0.0.1/tcp/0'] }))
  for (const name of ['ask', 'parts']) node.types.register(jsonType({ name }))
  registerBytes(node, 'raw')
  const got: unknown[] = []
  const take = ({ payload }: { payload: unknown }) =>
    void got.push(payload instanceof Uint8Array ? Buffer.from(payload).toString() : payload)
  const types = ['ask', 'raw', 'json', 'data']
  for (const type of types) node.handle(type, take)
  node.topics.subscribe('texts', take)
  const python = startPython(['value_peer.py'], opened)
  python.tell(await node.invite({ roles: ['member'] }))
  await python.read()
  await assert.rejects(node.send('python', 'raw', 'text'), { code: 'WIRE_PAYLOAD_INVALID' })
  for (const value of [...texts, 42, { a: 1 }]) {
    assert.deepEqual((await node.request('python', 'ask', value)).payload, value)
    const [part] = await Array.fromAsync(node.requestStream('python', 'parts', value))
    assert.deepEqual(part?.payload, value)
  }
  for (const type of types)
    for (const text of texts) {
      await node.request('python', 'json', [type, text])
      await eventually(() => got.length === pathsOfPeer)
      assert.deepEqual(got.splice(0), Array(pathsOfPeer).fill(text), type)
    }
})
