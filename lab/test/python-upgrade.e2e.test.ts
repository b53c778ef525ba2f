// A current Python program beside an agent of 0.2.0, as during a rolling upgrade.

import assert from 'node:assert/strict'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { runIn, whileRunning } from '../../sdks/compliance/example.ts'
import { skips } from '../faults/job-workers/suite.ts'
import { bundleReleased, releasedCommit } from '../faults/storm/released.ts'

// An upload that stalls ends with another warning.
const program = `
import logging, sys, myelin.sync
logging.basicConfig(stream=sys.stdout)
with myelin.sync.Agent() as agent:
    agent.join(sys.argv[1])
    print(agent.request("store", "length", "12345678").value)
    for _ in range(2):
        with agent.stream("store", "file") as stream:
            stream.write(bytes(50_000))
`

test('an agent of 0.2.0 gets text without a mark, and stalls no upload', {
  skip: skips.Python,
  tags: ['slow'],
}, async (t) => {
  const released = await bundleReleased({ peer: 'lab/faults/upload-peer.ts' })
  if (released === undefined) return t.skip(`this clone lacks the commit ${releasedCommit}`)
  const sources = resolve(import.meta.dirname, '../../sdks/python/src')
  await whileRunning(
    released,
    [process.execPath, join(released, 'peer.mjs')],
    async (invitation) => {
      assert.match(
        await runIn(sources, ['python3', '-Bc', program, invitation]),
        /^8\n.* does not confirm streams.*\n$/,
      )
    },
  )
})
