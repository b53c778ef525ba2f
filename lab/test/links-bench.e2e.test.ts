import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadNodeFfi } from '@myelin/base/system'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { bench } from '../bench/links.bench.ts'

const skip = skipWithoutNamespaces || (!loadNodeFfi() && 'a TUN device needs node:ffi')

test('the bench "links" has a figure for each link', { tags: ['slow'], skip }, async () => {
  const { rows } = await bench.run({ isQuick: true })
  assert.equal(rows.filter(({ goal, value }) => goal !== undefined && value > 0).length, 3)
})
