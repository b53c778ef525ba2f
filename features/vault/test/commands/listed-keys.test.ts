import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NodeError } from '@myelin/feature'
import { keyPages } from '../../src/feature/commands/listed-keys.ts'

const all = Array.from({ length: 4000 }, (_, i) => `${10_000 + i}`)
const range = { vault: 'notes', prefix: undefined }

test('commands get all keys in pages, and at once from a daemon that knows no pages', async () => {
  const paged = keyPages(async ({ after = '', limit }) => {
    return { keys: all.filter((key) => key > after).slice(0, limit) }
  }, range)
  const pages = await Array.fromAsync(paged)
  assert.deepEqual([pages.length, pages.flat()], [3, all])
  const older = keyPages(async ({ limit }) => {
    if (limit === undefined) return { keys: all }
    throw new NodeError('NODE_CONTROL', 'vault-keys has no parameter "limit"', { kind: 'usage' })
  }, range)
  assert.deepEqual(await Array.fromAsync(older), [all])
})
