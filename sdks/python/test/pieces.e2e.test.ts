import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { startPython } from './python-program.ts'

const skip = spawnSync('python3', ['-c', 'import numpy']).status !== 0 && 'Python lacks numpy'

test('TypeScript gets an error for tensors above the packet limit, and never a piece', {
  skip,
  tags: ['slow'],
}, async () => {
  await using opened = new AsyncDisposableStack()
  const host = opened.use(await createAgent({ name: 'host', listen: ['/ip4/127.0.0.1/tcp/0'] }))
  const seen: string[] = []
  for (const type of ['data', '*']) host.handle(type, () => void seen.push(type))
  host.handleStream('data', () => void seen.push('stream'))
  const python = startPython(['tensor_peer.py', await host.invite()], opened)
  const peer = await python.read()
  for (const type of ['data', 'echo', 'unknown']) {
    python.tell(type)
    assert.match(await python.read(), /^DOOR_TOO_LARGE: .*17,825,8.*16,777,216.*takes pieces/)
  }
  assert.deepEqual(seen, [])
  await assert.rejects(host.request(peer, 'data', new Uint8Array()), {
    code: 'FABRIC_HANDLER_REFUSED',
    message: /the answer has 178258\d\d bytes, above the limit of 16 MiB/,
  })
})
