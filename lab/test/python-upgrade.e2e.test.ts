// A current Python program beside an agent of 0.2.0, as during a rolling upgrade.

import assert from 'node:assert/strict'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { runIn, whileRunning } from '../../sdks/compliance/example.ts'
import { skips } from '../faults/job-workers/suite.ts'
import { bundleReleased, releasedCommit } from '../faults/storm/released.ts'

const program = `
import sys, myelin.sync
with myelin.sync.Agent() as agent:
    agent.join(sys.argv[1])
    print(agent.request("store", "length", "12345678").value)
`

test('an agent of 0.2.0 gets text without a mark', {
  skip: skips.Python,
  tags: ['slow'],
}, async (t) => {
  const released = await bundleReleased({ peer: 'lab/faults/length-peer.ts' })
  if (released === undefined) return t.skip(`this clone lacks the commit ${releasedCommit}`)
  const sources = resolve(import.meta.dirname, '../../sdks/python/src')
  await whileRunning(
    released,
    [process.execPath, join(released, 'peer.mjs')],
    async (invitation) => {
      assert.equal(await runIn(sources, ['python3', '-Bc', program, invitation]), '8\n')
    },
  )
})
