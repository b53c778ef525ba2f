import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { noNamespaces, outputOf } from '@myelin/fixtures/networks/moving-machine'

test('plain messages and open requests survive when the system takes away the address', {
  skip: noNamespaces(),
}, async () => {
  const output = await outputOf(join(import.meta.dirname, 'moving-agents.ts'))
  const lines = ['tcp', 'websocket', 'tls'].map((name) => `${name} 9 1,2,3 1,2,3 from 10.9.0.3\n`)
  assert.equal(output, lines.join(''))
})
