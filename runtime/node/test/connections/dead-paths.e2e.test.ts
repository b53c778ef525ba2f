import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { noNamespaces, outputOf, server } from '@myelin/fixtures/networks/moving-machine'
import { skipWithoutTool } from '@myelin/testkit'

const skip = noNamespaces() || skipWithoutTool('nft')

test('a request outlives a hole that shrinks, and an address that closes or falls silent', {
  skip,
  tags: ['slow'],
}, async () => {
  const output = await outputOf(join(import.meta.dirname, 'dead-paths.ts'))
  assert.equal(output, `tunnel\n/ip4/${server}/tcp/4002\npunched\ntunnel\n`)
})
