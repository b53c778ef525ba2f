// A stream cipher of OpenSSL is used only if it loads, and gives the same bytes as the slower way.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { aesCounterMode } from '../src/ciphers/aes-keystream.ts'
import { chacha20 } from '../src/ciphers/chacha-stream.ts'
import { checkedEngine, type KeystreamEngine } from '../src/ciphers/openssl-keystream.ts'

const ffi = loadNodeFfi() as NodeFfi
const skip = ffi === undefined && 'this process has no node:ffi'

/** The real OpenSSL, with some functions replaced. */
function opensslWith(replaced: object): NodeFfi {
  const dlopen = (...parts: Parameters<NodeFfi['dlopen']>) => {
    const library = ffi.dlopen(...parts)
    return { library, functions: { ...library.functions, ...replaced } }
  }
  return { dlopen, getRawPointer: ffi.getRawPointer } as unknown as NodeFfi
}

function fail(): never {
  throw new Error('undefined symbol')
}

const faults = {
  'has no memory for a context': { EVP_CIPHER_CTX_new: () => 0n },
  'refuses the cipher': { EVP_CipherInit_ex: () => 0 },
  'refuses to encrypt': { EVP_CipherUpdate: () => 0 },
  'leaves the bytes as they are': { EVP_CipherUpdate: () => 1 },
  'throws when it encrypts': { EVP_CipherUpdate: fail },
}

for (const [name, cipher] of Object.entries({ 'AES-256-CTR': aesCounterMode, ChaCha20: chacha20 }))
  describe(name, () => {
    test('there is no engine without node:ffi', () => {
      assert.equal(checkedEngine(cipher, undefined), null)
    })

    test('there is no engine if a symbol is missing', () => {
      assert.equal(checkedEngine(cipher, { dlopen: fail } as unknown as NodeFfi), null)
    })

    test('the engine of a sound OpenSSL is used', { skip }, () => {
      assert.notEqual(checkedEngine(cipher, opensslWith({})), null)
    })

    for (const [fault, replaced] of Object.entries(faults))
      test(`there is no engine if OpenSSL ${fault}`, { skip }, () => {
        assert.equal(checkedEngine(cipher, opensslWith(replaced)), null)
      })

    test('an engine that is wrong only behind its first block is not used', () => {
      const wrongAt = (index: number) => {
        const engine: KeystreamEngine = (key, iv, bytes) => {
          cipher.addSlowly(key, iv, bytes)
          bytes.fill(0, index, index + 1)
          return true
        }
        return checkedEngine({ ...cipher, engineOver: () => engine }, {} as NodeFfi)
      }
      assert.equal(wrongAt(cipher.blockBytes), null)
      assert.notEqual(wrongAt(2 ** 20), null, 'no comparison is that long')
    })
  })
