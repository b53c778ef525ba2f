// The WebAssembly module that encrypts records, in a browser and in Node.js, and the other primitives
// that browsers get in place of those of Node.js.

import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { hexDecode, hexEncode, utf8Encode } from '@myelin/base'
import { chacha20Poly1305, hasWasmAead } from '@myelin/crypto'
import { genuine, message, needsCofactor } from '@myelin/fixtures/keys/cofactor-signature'
import { runTool, verifies } from '@myelin/testkit'
import { inChromium, inPage, openBrowser, openPage, openSite } from './browser-scene.ts'

const root = resolve(import.meta.dirname, '../../..')

/** RFC 8439 §2.8.2. */
const example = {
  key: '808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f',
  nonce: '070000004041424344454647',
  ad: '50515253c0c1c2c3c4c5c6c7',
  text: "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it.",
  sealed: `d31a8d34648e60db7b86afbc53ef7ec2a4aded51296e08fea9e2b5a736ee62d6
    3dbea45e8ca9671282fafb69da92728b1a71de0a9e060b2905d6a5b67ecd3b36
    92ddbd7f2d778b8c9803aee328091b58fab324e4fad675945585808b4831d7bc
    3ff4def08e4b7a9de576d26586cec64b61161ae10b594f09e26a7e902ecbd0600691`.replace(/\s/g, ''),
}

test('the WebAssembly module loads in Node.js and encrypts the example of RFC 8439', () => {
  verifies('R055')
  const bytes = (text: string) => hexDecode(text) as Uint8Array
  const { key, nonce, ad, text, sealed } = example
  assert.equal(hasWasmAead(), true)
  const made = chacha20Poly1305.seal(bytes(key), bytes(nonce), utf8Encode(text), bytes(ad))
  assert.equal(hexEncode(made), sealed)
})

test(
  'the same module does so in a browser, and opens only what is genuine',
  inChromium,
  async (t) => {
    verifies('R055')
    const site = await openSite(t, 'runtime/browser/test/cipher-page.ts')
    const page = await openPage(await openBrowser(t), site)
    const done = await inPage(
      page,
      example,
      `const bytes = (text) => Uint8Array.from(text.match(/../g), (pair) => parseInt(pair, 16))
    const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
    const words = [bytes(key), bytes(nonce)]
    const open = (sealed) => myelin.chacha20Poly1305.open(...words, sealed, bytes(ad))
    const made = myelin.chacha20Poly1305.seal(...words, new TextEncoder().encode(text), bytes(ad))
    const genuine = new TextDecoder().decode(open(made))
    made[5] ^= 1
    const forged = open(made) ?? 'refused'
    made[5] ^= 1
    return { isWasm: myelin.hasWasmAead(), sealed: hex(made), genuine, forged }`,
    )
    const { text: genuine, sealed } = example
    assert.deepEqual(done, { isWasm: true, sealed, genuine, forged: 'refused' })
  },
)

test('the WebCrypto of a browser verifies by the equation of all agents', inChromium, async (t) => {
  const site = await openSite(t, 'runtime/browser/test/cipher-page.ts')
  const page = await openPage(await openBrowser(t), site)
  const isAccepted = ({ publicKey, signature }: typeof genuine) =>
    inPage(
      page,
      { words: [publicKey, message, signature].map(hexEncode).join(' ') },
      `const bytes = (text) => Uint8Array.from(text.match(/../g), (pair) => parseInt(pair, 16))
      return await myelin.verifyEd25519Apart(...words.split(' ').map(bytes))`,
    )
  assert.equal(await isAccepted(genuine), true)
  assert.equal(await isAccepted(needsCofactor), false)
})

test('what browsers get in place of Node.js passes the same vectors', async () => {
  // The condition chooses the modules of a page for a process.
  const suites = globSync(
    [
      'packages/base/test/{bytes,text.vectors}.test.ts',
      'packages/crypto/test/{chacha-wasm,ed25519,merkle,noise-hfs,x25519}.vectors.test.ts',
      'packages/crypto/test/ed25519-cofactor.test.ts',
      'packages/identity/test/agent-id.vectors.test.ts',
      'packages/wire/test/{canonical-json,rfc9000-varint}.vectors.test.ts',
    ],
    { cwd: root },
  )
  const conditions = ['--conditions=browser', '--conditions=@myelin/source']
  const words = [...conditions, '--test', '--test-isolation=none', ...suites]
  const environment = { NODE_TEST_CONTEXT: '' }
  const { code, stdout } = await runTool(process.execPath, words, { cwd: root, environment })
  assert.equal(code, 0, stdout)
  assert.equal(suites.length, 11)
  assert.match(stdout, /pass [4-9]\d/)
})
