// Keys on a real PKCS#11 token, that of SoftHSM. The judge of what can be read of a key is OpenSC's pkcs11-tool.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { verify } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { loadNodeFfi } from '@myelin/base/system'
import {
  modulePath,
  pin,
  type SoftHsm,
  softHsm,
  softhsmMissing,
} from '@myelin/fixtures/keys/softhsm'
import { pkcs11Keys } from '@myelin/keystore/pkcs11'
import { keyProviderCompliance, verifies } from '@myelin/testkit'
import { Cryptoki } from '../src/pkcs11/cryptoki.ts'
import { listedFunctions } from '../src/pkcs11/function-list.ts'
import { Token } from '../src/pkcs11/token.ts'

const skip = softhsmMissing
const hsm = skip === false ? softHsm() : undefined
hsm?.addToken('one')

const open = () => pkcs11Keys({ modulePath, tokenLabel: 'one', pin: () => pin })

keyProviderCompliance({
  test: (title, body) =>
    test(title, { skip }, async () => {
      verifies('R110', 'R188')
      await body()
    }),
  name: 'PKCS#11',
  algorithms: ['ed25519', 'ecdsa-p256', 'ecdsa-p384', 'rsa-2048'],
  open,
})

const pkcs11Tool = '/usr/bin/pkcs11-tool'
const toolMissing = existsSync(pkcs11Tool) ? false : 'pkcs11-tool is not there (Debian: opensc)'

test('the token itself says that a key was made in it and can never be read', {
  skip: skip || toolMissing,
}, async () => {
  verifies('R188')
  await using keys = await open()
  await keys.generate('kept', 'ecdsa-p256')
  const tool = (...args: string[]) =>
    execFileSync(
      pkcs11Tool,
      ['--module', modulePath, '--token-label', 'one', '--pin', pin, ...args],
      {
        encoding: 'utf8',
        stdio: 'pipe',
      },
    )
  const listed = tool('--list-objects', '--type', 'privkey')
  const about = listed.split(/(?=^Private Key)/m).find((text) => text.includes('kept'))
  assert.match(about ?? '', /Access:\s+sensitive, always sensitive, never extractable, local/)
})

test('a module that names its functions in a list alone serves as well', { skip }, async () => {
  // SoftHSM does both, so its list can be tried on it.
  const ffi = loadNodeFfi() as NonNullable<ReturnType<typeof loadNodeFfi>>
  const cryptoki = new Cryptoki(ffi, { functions: listedFunctions(ffi, modulePath) })
  const choice = { modulePath, tokenLabel: 'one', isAlone: false }
  const token = Token.open(cryptoki, choice, new TextEncoder().encode(pin))
  const key = token.generate('listed', 'ecdsa-p256', new Uint8Array(16).fill(1))
  const message = new Uint8Array(100)
  const signature = token.sign(key, message)
  const spki = { key: Buffer.from(key.publicKey), type: 'spki', format: 'der' } as const
  assert.ok(verify('sha256', message, spki, signature))
  assert.ok(token.remove('listed'))
  token.close()
})

test('what cannot be opened says why and what to do, and never the PIN', { skip }, async () => {
  verifies('R110')
  const given = { modulePath, tokenLabel: 'one', pin: () => pin }
  const failures = [
    [{ ...given, modulePath: '/usr/lib/none.so' }, 'KEYSTORE_UNAVAILABLE', /none\.so.*softhsm2/],
    // A library, but none of this kind.
    [{ ...given, modulePath: 'libc.so.6' }, 'KEYSTORE_UNAVAILABLE', /C_GetFunctionList/],
    [
      { ...given, tokenLabel: 'two' },
      'KEYSTORE_PLACE',
      /one token "two", but the module has "one"/,
    ],
    [{ ...given, pin: () => `${pin}0` }, 'KEYSTORE_LOGIN', /PIN is wrong/],
  ] as const
  for (const [options, code, message] of failures) {
    const error = await pkcs11Keys(options).then(
      () => assert.fail(`${code} was expected`),
      (reason) => reason,
    )
    assert.equal(error.code, code, inspect(error))
    assert.match(error.message, message)
    assert.doesNotMatch(inspect(error, { depth: 9, showHidden: true }), new RegExp(pin))
  }
})

test('a module that was shut down beneath a key is opened again, with the PIN asked anew', {
  skip,
}, async () => {
  verifies('R188')
  let logins = 0
  await using keys = await pkcs11Keys({
    modulePath,
    tokenLabel: 'one',
    pin: () => {
      logins += 1
      return pin
    },
  })
  const key = await keys.generate('lasting', 'ed25519')
  const message = new Uint8Array(20)
  const before = await key.sign(message)
  shutDown()
  // Ed25519 is deterministic (RFC 8032): the same key gives the same signature.
  assert.deepEqual(await key.sign(message), before)
  assert.equal(logins, 2)
})

test('a token that is gone is a clear error, and works again when it is back', {
  skip,
}, async () => {
  verifies('R188')
  const { folder } = hsm as SoftHsm
  await using keys = await open()
  const key = await keys.generate('travelling', 'ecdsa-p256')
  const tokens = readdirSync(join(folder, 'tokens'))
  const move = (from: string, to: string) => {
    for (const token of tokens) renameSync(join(folder, from, token), join(folder, to, token))
  }
  mkdirSync(join(folder, 'away'))
  move('tokens', 'away')
  shutDown()
  const refusal = { code: 'KEYSTORE_PLACE', message: /plug the token in/ }
  await assert.rejects(key.sign(new Uint8Array(1)), refusal)
  await assert.rejects(keys.open('travelling'), refusal)
  move('away', 'tokens')
  assert.ok((await key.sign(new Uint8Array(1))).length > 0)
})

/** C_Finalize from this thread: it holds for the whole process. */
function shutDown(): void {
  const ffi = loadNodeFfi()
  const { functions } = (ffi as NonNullable<typeof ffi>).dlopen(modulePath, {
    C_Finalize: { arguments: ['pointer'], return: 'uint64' },
  })
  assert.equal(functions.C_Finalize(0n), 0n)
}
