// What the settings of a key provider say when they are wrong, and what they keep to themselves.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { inspect } from 'node:util'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { transitServer } from '@myelin/fixtures/keys/transit-server'
import { type KeyPlace, openKeyProvider } from '@myelin/keystore'

const folder = mkdtempSync(join(tmpdir(), 'myelin-place-'))
after(() => rmSync(folder, { recursive: true }))
const server = await transitServer()
after(() => server[Symbol.asyncDispose]())

async function faultOf(place: Partial<KeyPlace>): Promise<string> {
  const parts = { store: memoryStore(), passphrase: undefined, random: systemRandom }
  try {
    const whole = { provider: 'vault', address: server.address, ...place } as const
    await using keys = await openKeyProvider(whole, { ...parts, environment: {} })
    await keys.open('any')
  } catch (error) {
    // With its causes and properties, as a log or a crash shows it.
    return inspect(error, { depth: 9 })
  }
  return ''
}

test('a token in the place of the name of its file is not repeated', async () => {
  const fault = await faultOf({ secretFile: 'hunter2' })
  assert.match(fault, /the file that secretFile names cannot be read \(ENOENT\)/)
  assert.doesNotMatch(fault, /hunter2/)
})

test('a file that is too long for a token is not quoted, nor is its name', async () => {
  const secretFile = join(folder, 'hunter2')
  writeFileSync(secretFile, 'hunter2'.repeat(200_000))
  const fault = await faultOf({ secretFile })
  assert.match(fault, /the file that secretFile names is longer than/)
  assert.doesNotMatch(fault, /hunter2/)
})

test('authorities that cannot be read are named, and a token in its file is taken', async () => {
  const secretFile = join(folder, 'token')
  writeFileSync(secretFile, 'root-token\n')
  assert.match(
    await faultOf({ secretFile, caFile: join(folder, 'none.pem') }),
    /none\.pem, the file/,
  )
  assert.equal(await faultOf({ secretFile }), '')
})
