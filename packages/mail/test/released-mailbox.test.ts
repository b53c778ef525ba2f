// The fixture is the mailbox of an agent of 0.4.0, and what that release has read from it.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { systemRandom } from '@myelin/base/system'
import { MailDatabase } from '../src/store/mail-database.ts'
import { contentsOf } from './store-contents.ts'

const fixture = join(import.meta.dirname, 'release-0.4.0')

test('a mailbox that 0.4.0 has written opens whole, also a second time', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-released-'))
  const path = join(folder.path, 'mail.db')
  writeFileSync(path, gunzipSync(readFileSync(join(fixture, 'mail.db.gz'))))
  const expected = JSON.parse(readFileSync(join(fixture, 'contents.json'), 'utf8'), upgraded)
  for (const start of ['first', 'second']) {
    const store = MailDatabase.open(path, { random: systemRandom })
    try {
      assert.deepEqual(contentsOf(store), expected, `at the ${start} start`)
    } finally {
      await store.close()
    }
  }
})

/** Mail with the default of 0.4.0, one day, does not expire in later versions. */
function upgraded(this: { readonly createdMs: number }, key: string, value: unknown): unknown {
  return key === 'expiresMs' && value === this.createdMs + 86_400_000 ? 8.64e15 : value
}
