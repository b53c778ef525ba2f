import assert from 'node:assert/strict'
import { test } from 'node:test'

test('the subpaths that programs inside a checkout import still resolve', async () => {
  for (const name of ['claims', 'dtn', 'jobs'])
    await assert.doesNotReject(import(`@myelin/node/${name}`))
  assert.equal(typeof (await import('@myelin/node/lint')).lint, 'function')
})
