// SHA-256 by OpenSSL directly says what node:crypto says, for every length, and where it cannot be had, or says something
// else, node:crypto does the work.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { sha256 } from '@myelin/crypto'
import * as fc from 'fast-check'
import { hashThatAgrees } from '../src/hashes/kdf.ts'
import { engineDataBytesMax, opensslSha256, sha256Over } from '../src/hashes/openssl-sha256.ts'

const ffi = loadNodeFfi()
const expected = (data: Uint8Array) => new Uint8Array(createHash('sha256').update(data).digest())

test('every length gives the hash of node:crypto, whichever engine makes it', async () => {
  const engine = opensslSha256()
  const check = (data: Uint8Array) => {
    assert.deepEqual(sha256(data), expected(data))
    const hash = engine?.(data)
    if (data.length > engineDataBytesMax) assert.equal(hash, undefined)
    else if (engine !== undefined) assert.deepEqual(hash, expected(data))
  }
  for (let length = 0; length < 300; length += 1) check(new Uint8Array(length).fill(length))
  for (const more of [-65, -64, -9, -8, -1, 0, 1])
    check(new Uint8Array(engineDataBytesMax + more).fill(0xff))
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 5000 }), fc.nat(5000), (data, cut) => {
      check(data)
      assert.deepEqual(sha256(data.subarray(0, cut), data.subarray(cut)), expected(data))
    }),
  )
})

test('an engine that says something else is not used', () => {
  const right = opensslSha256()
  if (right !== undefined) assert.equal(hashThatAgrees(right), right)
  assert.equal(hashThatAgrees(undefined), undefined)
  const wrong = (data: Uint8Array) => {
    const hash = expected(data)
    hash[31] = (hash[31] as number) ^ (data.length === 120 ? 1 : 0)
    return hash
  }
  assert.equal(hashThatAgrees(wrong), undefined)
})

test('a Node whose OpenSSL is not to be reached has no engine', () => {
  const without = {
    dlopen: () => {
      throw new Error('dlsym failed: undefined symbol')
    },
  } as unknown as NodeFfi
  assert.equal(sha256Over(without), undefined)
  assert.equal(ffi === undefined, opensslSha256() === undefined)
})

test('nothing of a message or its hash stays in the scratch memory', () => {
  if (ffi === undefined) return
  const seen: Uint8Array[] = []
  const watched = Object.assign(Object.create(ffi) as NodeFfi, {
    getRawPointer: (memory: Uint8Array) => {
      seen.push(memory)
      return ffi.getRawPointer(memory)
    },
  })
  const engine = sha256Over(watched)
  // Behind the hash SHA256_CTX counts the bits.
  const withoutCount = () => seen[0]?.slice().fill(0, 32, 40)
  const before = withoutCount()
  assert.ok(engine?.(new Uint8Array(engineDataBytesMax).fill(1)))
  assert.equal(seen.length, 1)
  assert.deepEqual(withoutCount(), before)
})
