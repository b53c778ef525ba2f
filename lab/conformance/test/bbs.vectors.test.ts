// The suite of BBS, in the form of its published files.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { sharedPath, skipWithout, verifies } from '@myelin/testkit'
import { bbs } from '../src/bbs.ts'

const options = { tags: ['slow'], skip: skipWithout('vectors/bbs') }
const outcomesOf = async (directory: string) =>
  (await Array.fromAsync(bbs.run(directory))).map(({ outcome }) => outcome)

test('all 50 fixtures of the draft get their verdict', options, async () => {
  verifies('R199')
  assert.deepEqual(await outcomesOf(sharedPath('vectors/bbs') ?? ''), Array(50).fill('passed'))
})

test('a fixture with the other verdict fails', options, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-bbs-'))
  assert.deepEqual(await outcomesOf(folder.path), [])
  for (const [kind, number] of [
    ['proof', '001'],
    ['signature', '002'],
  ]) {
    const name = `bls12-381-sha-256/${kind}/${kind}${number}.json`
    const fixture = JSON.parse(readFileSync(sharedPath(`vectors/bbs/${name}`) ?? '', 'utf8'))
    mkdirSync(join(folder.path, name, '..'), { recursive: true })
    const result = { valid: !fixture.result.valid }
    writeFileSync(join(folder.path, name), JSON.stringify({ ...fixture, result }))
  }
  assert.deepEqual(await outcomesOf(folder.path), ['failed', 'failed'])
})
