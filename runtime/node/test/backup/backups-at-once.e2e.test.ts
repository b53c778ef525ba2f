// Several backups to one place at the same time, one that was killed, and one onto a full disk: a folder that is there can be
// restored, and nothing is left of the others.

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { noSmallDisk, smallDisk } from '@myelin/fixtures/agents/small-disk'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-backups-'))
after(() => rmSync(root, { recursive: true }))

/** Begun one after the other, by so many ms. */
async function threeTimes(work: () => Promise<unknown>, stepMs: number) {
  const outcomes = await Promise.allSettled(
    [0, 1, 2].map(async (i) => {
      await new Promise((resolve) => setTimeout(resolve, i * stepMs))
      await work()
    }),
  )
  const failures = outcomes.flatMap((outcome) =>
    outcome.status === 'rejected' ? [outcome.reason.message] : [],
  )
  assert.equal(failures.length, 2, failures.join('\n'))
  for (const message of failures) assert.match(message, /exists already; name a new folder/)
}

test('of three backups to one folder at once one is made, and so of three restores', {
  tags: ['slow'],
}, async () => {
  const home = join(root, 'home')
  await using agent = await createAgent({ home })
  for (const stepMs of [0, 2, 5]) {
    const [target, folder] = [join(root, `backup-${stepMs}`), join(root, `restored-${stepMs}`)]
    await threeTimes(() => saveFolder({ folder: home, target }), stepMs)
    await threeTimes(() => restoreFolder({ from: target, folder }), stepMs)
    await using restored = await createAgent({ home: folder })
    assert.equal(restored.id, agent.id)
  }
  assert.equal(readdirSync(root).length, 7)
})

test('what a killed backup left is removed by the next one', async () => {
  const home = join(root, 'other')
  await (await createAgent({ home })).close()
  const target = join(root, 'killed')
  // No process has a number as high as that.
  const abandoned = `${target}.partial-${hostname()}-99999999-x`
  mkdirSync(abandoned)
  await saveFolder({ folder: home, target })
  assert.deepEqual([existsSync(target), existsSync(abandoned)], [true, false])
})

test('a backup onto a full disk says so and leaves nothing; with room it is made', {
  skip: noSmallDisk,
}, async (t) => {
  const disk = smallDisk(t, '1m')
  const home = join(root, 'third')
  await using agent = await createAgent({ home })
  const target = join(disk.path, 'backup')
  disk.fill()
  await assert.rejects(saveFolder({ folder: home, target }), {
    code: 'NODE_BACKUP',
    message: /ENOSPC|full/,
  })
  assert.deepEqual(readdirSync(disk.path), ['filling'])
  disk.free()
  await saveFolder({ folder: home, target })
  const folder = join(root, 'from-disk')
  await restoreFolder({ from: target, folder })
  await using restored = await createAgent({ home: folder })
  assert.equal(restored.id, agent.id)
})
