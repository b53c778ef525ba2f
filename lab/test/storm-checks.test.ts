// The checks after a storm (`npm run lab -- storm`) see what they are there for.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { linesFile } from '../faults/outage/scene.ts'
import { checkMail, checkMemory, checkRevoked } from '../faults/storm/checks/core.ts'
import { Ledger } from '../faults/storm/ledger.ts'
import type { StormScene } from '../faults/storm/scene.ts'

const { agent } = AgentKeys.generate(systemRandom)
const actor = (name: string) => ({ name, agent, home: '', port: 0 })
const [startMs, calmMs] = [0, 1000]
/** Two agents that have sent each other five mails. */
const scene: StormScene = {
  agents: [actor('ann'), actor('bob')],
  relay: actor('relay'),
  engine: '',
  pace: 1,
  mailsDue: 5,
  startMs,
  calmMs,
}
const numbers = [1, 2, 3, 4, 5]

function folderWith(t: TestContext, lines: Readonly<Record<string, readonly string[]>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-checks-'))
  t.after(() => rmSync(folder, { recursive: true }))
  for (const [name, texts] of Object.entries(lines))
    writeFileSync(linesFile(folder, name), texts.map((text) => `${text}\n`).join(''))
  return folder
}

const stored = (sent: readonly number[]) => sent.map((number) => `${number} relay`)
const read = (from: string, sent: readonly number[]) => sent.map((number) => `id ${from} ${number}`)

test('mail that is lost, read twice or never confirmed is a fault after a storm', (t) => {
  const whole = {
    'ann-stored': stored(numbers),
    'bob-stored': stored(numbers),
    'ann-read': read('bob', numbers),
    'bob-read': read('ann', numbers),
  }
  assert.deepEqual(checkMail(folderWith(t, whole), scene), [])
  const faulty = {
    ...whole,
    'ann-read': read('bob', [1, 2, 2, 3, 4, 5]),
    'bob-read': read('ann', [1, 2, 3, 5]),
    'bob-stored': stored([1, 2, 3, 4]),
  }
  assert.deepEqual(checkMail(folderWith(t, faulty), scene), [
    'bob: 1 mails were never confirmed',
    'bob to ann: 2 was handled twice',
    'ann to bob: 1 were stored and are lost, 4 the first',
  ])
})

test('a restore excuses only the mail that was unread on the lost machine', (t) => {
  const faults = (item: string, at: string) => {
    const folder = folderWith(t, {
      'ann-stored': stored(numbers),
      'bob-stored': stored(numbers),
      'ann-read': read('bob', numbers),
      'bob-read': read('ann', [1, 2, 4, 5]),
    })
    new Ledger(folder).add('stranded', { kind: 'mail', item, at })
    return checkMail(folder, scene).length
  }
  assert.equal(faults('ann.3', 'bob'), 0)
  assert.equal(faults('ann.4', 'bob'), 1, 'another mail was unread')
  assert.equal(faults('ann.3', 'ann'), 1, 'the sender was lost')
})

test('whoever is heard long after its certificate was revoked is a fault, and so is a silent guest', (t) => {
  const guest = { name: 'guest', agent: { id: agent } }
  const heard = (...sentMs: readonly number[]) => {
    const lines = sentMs.map((ms) => `id ${agent} guest ${ms}`)
    return folderWith(t, { 'ann-read': lines, 'bob-read': lines })
  }
  const faults = (folder: string, revokedMs?: number) =>
    checkRevoked(folder, scene, [revokedMs === undefined ? guest : { ...guest, revokedMs }]).length
  assert.equal(faults(heard(10, 1_000), 500), 0)
  assert.equal(faults(heard(10, 60_000), 500), 2)
  assert.equal(faults(heard(10)), 0)
  assert.equal(faults(heard()), 2)
})

test('a heap that grows by over a tenth is a fault, one that comes and goes is none', (t) => {
  const faults = (of: (index: number) => number, length = 30) => {
    const lines = Array.from({ length }, (_, index) => `${of(index)}`)
    return checkMemory(folderWith(t, { 'ann-memory': lines }), 'ann').length
  }
  assert.equal(
    faults((index) => 30 + (index % 5) * 20),
    0,
  )
  assert.equal(
    faults((index) => (index < 20 ? 100 : 109)),
    0,
  )
  assert.equal(
    faults((index) => (index < 20 ? 100 : 111)),
    1,
  )
  assert.equal(
    faults(() => 100, 0),
    1,
    'nothing was measured',
  )
})
