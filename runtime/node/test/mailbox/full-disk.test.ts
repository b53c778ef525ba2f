// The mailbox has stored a mail, but its handler finds the disk full. All times are virtual.

import assert from 'node:assert/strict'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { silentLogger, sleep } from '@myelin/base'
import { narrow, noise, VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import { keepTypesForFeatures } from '@myelin/wire'

/** The error that SQLite itself throws. */
function fillDatabase(): void {
  using database = new DatabaseSync(':memory:')
  database.exec('PRAGMA max_page_count = 1; CREATE TABLE letters (text)')
}

function fillFile(): never {
  const cause = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
  throw new Error('cannot write the file', { cause })
}

const fail = () => assert.fail('a bug')

for (const [owner, trouble, outcome] of [
  ['feature', fillDatabase, 'read'],
  ['feature', fillFile, 'read'],
  ['feature', fail, 'FABRIC_MAIL_FAILED'],
  ['program', fillDatabase, 'FABRIC_MAIL_FAILED'],
] as const)
  test(`mail for a ${owner} ends as ${outcome} after two minutes of ${trouble.name}`, async (t) => {
    const network = new VirtualHosts(t, narrow)
    const [alice, bob] = await network.pair({ logger: silentLogger })
    let [isTroubled, runs] = [true, 0]
    bob.handle('data', () => {
      runs += 1
      if (isTroubled) trouble()
    })
    if (owner === 'feature') keepTypesForFeatures(bob.types, ['data'])
    const sending = alice.mail.send(bob.id, 'data', noise(1), { receipt: 'read' }).then(
      () => 'read',
      (error) => error.code,
    )
    await network.run(sleep(network.clock, 120_000))
    isTroubled = false
    assert.equal(await network.run(sending), outcome)
    assert.ok(runs < 20, `the handler has run ${runs} times`)
  })
