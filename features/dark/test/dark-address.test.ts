// Names of dark domains and the keys that change each day, against those of Tor.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { Ed25519KeyPair, verifyEd25519 } from '@myelin/crypto'
import { dayKeyOf, openDayKey, periodAt, periodsAround } from '@myelin/dark'
import { type AddressForm, decodeDarkName, encodeDarkName } from '@myelin/dark/names'
import * as fc from 'fast-check'

const onionForm: AddressForm = { label: '.onion checksum', version: 3, ending: '.onion' }
/** rend-spec-v3 §6 (ONIONADDRESS). */
const onionSamples = [
  'pg6mmjiyjmcrsslvykfwnntlaru7p5svn6y2ymmju6nubxndf4pscryd.onion',
  'sp3k262uwy4r2k3ycr5awluarykdpag6a7y33jxop4cs2lu5uz5sseqd.onion',
  'xa4r2iadxm55fbnqgwwi5mymqdcofiu3w6rpbtqn7b2dyn7mgwj64jyd.onion',
]

const newKey = () => Ed25519KeyPair.generate(systemRandom)

test('the sample addresses of Tor are read, and written again', () => {
  for (const sample of onionSamples) {
    const read = decodeDarkName(sample, onionForm)
    assert.ok(read.ok, sample)
    assert.equal(encodeDarkName(read.value, onionForm), sample)
  }
})

test('a name survives capitals, and a changed or missing letter is noticed', () => {
  const { publicKey } = newKey()
  const name = encodeDarkName({ publicKey })
  assert.match(name, /^[a-z2-7]{56}\.dark$/)
  const read = decodeDarkName(name.toUpperCase())
  assert.ok(read.ok)
  assert.deepEqual(new Uint8Array(read.value.publicKey), publicKey)
  const swapped = `${name[0] === 'a' ? 'b' : 'a'}${name.slice(1)}`
  const faults = [
    [swapped, 'dark_name_checksum'],
    [name.slice(1), 'dark_name_form'],
    [`a.b.${name}`, 'dark_name_form'],
    [`1${name.slice(1)}`, 'dark_name_form'],
    [name.replace('.dark', '.onion'), 'dark_name_form'],
    [name.replace(/.\.dark/, 'd.dark'), 'dark_name_version'],
  ] as const
  for (const [text, fault] of faults) assert.deepEqual(decodeDarkName(text), { ok: false, fault })
})

test('the key of a caller travels in front of the name', () => {
  const { publicKey } = newKey()
  const callerKey = systemRandom.fill(new Uint8Array(28))
  const name = encodeDarkName({ publicKey, callerKey })
  const read = decodeDarkName(name)
  assert.ok(read.ok)
  assert.deepEqual(new Uint8Array(read.value.callerKey as Uint8Array), callerKey)
  const damaged = `${name[0] === 'a' ? 'b' : 'a'}${name.slice(1)}`
  assert.deepEqual(decodeDarkName(damaged), { ok: false, fault: 'dark_name_checksum' })
})

test('a key of small order is no name', () => {
  const name = encodeDarkName({ publicKey: new Uint8Array(32).fill(1, 0, 1) })
  assert.deepEqual(decodeDarkName(name), { ok: false, fault: 'dark_name_key' })
})

test('no text makes the decoder throw', async () => {
  const letter = fc.constantFrom(...'abcz2701.-É')
  await fc.assert(
    fc.property(fc.string({ unit: letter, maxLength: 120 }), (text) => {
      assert.equal(decodeDarkName(`${text}.dark`).ok, false)
    }),
    { numRuns: 300 },
  )
})

test('OpenSSL accepts what the key of a day signs, and each day has another', () => {
  const key = newKey()
  const message = Uint8Array.of(1, 2, 3)
  using today = openDayKey(key.exportSeed(), key.publicKey, 20_000)
  assert.deepEqual(today.publicKey, dayKeyOf(key.publicKey, 20_000))
  assert.notDeepEqual(today.publicKey, dayKeyOf(key.publicKey, 20_001))
  const signature = today.sign(message)
  assert.ok(verifyEd25519(today.publicKey, message, signature))
  assert.ok(!verifyEd25519(key.publicKey, message, signature))
  assert.ok(!verifyEd25519(today.publicKey, Uint8Array.of(1, 2, 4), signature))
})

test('around midnight the keys of both days count', () => {
  const midnightMs = 20_000 * 86_400_000
  assert.equal(periodAt(midnightMs), 20_000)
  assert.deepEqual(periodsAround(midnightMs + 60_000), [20_000, 19_999])
  assert.deepEqual(periodsAround(midnightMs - 60_000), [19_999, 20_000])
  assert.deepEqual(periodsAround(midnightMs + 43_200_000), [20_000])
})
