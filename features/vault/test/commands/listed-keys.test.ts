import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keyPages } from '../../src/feature/commands/listed-keys.ts'

const all = Array.from({ length: 4000 }, (_, i) => `${10_000 + i}`)
const range = { vault: 'notes', prefix: undefined }

test('commands get all keys in pages', async () => {
  const paged = keyPages(async ({ after = '', limit }) => {
    return { keys: all.filter((key) => key > after).slice(0, limit) }
  }, range)
  const pages = await Array.fromAsync(paged)
  assert.deepEqual([pages.length, pages.flat()], [3, all])
})
