// Secret memory is what it says: locked and left out of dumps, as the kernel shows it, wiped before it serves again.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { keepSecret, SecretBytes, secretArray, secretMemory } from '@myelin/crypto'
import { verifies } from '@myelin/testkit'

const isLinux = process.platform === 'linux'

test('secrets lie in locked memory that no core dump has, as the kernel says', {
  skip: isLinux ? false : 'only Linux tells',
}, () => {
  verifies('R096')
  // In a process of its own: what the kernel says is of all memory of a process.
  const script = `
    import { readFileSync } from 'node:fs'
    import { keepSecret, secretMemory } from '@myelin/crypto'
    keepSecret(new Uint8Array(32).fill(7))
    const state = secretMemory()
    const areas = readFileSync('/proc/self/smaps', 'utf8').split(/\\n(?=[0-9a-f]+-[0-9a-f]+ )/)
    const locked = areas.filter((area) => /VmFlags:.* lo .*dd/.test(area))
    const kib = locked.map((area) => Number(/Locked: +(\\d+)/.exec(area)?.[1]))
    console.log(JSON.stringify({ ...state, kernelBytes: 1024 * kib.reduce((sum, part) => sum + part, 0) }))`
  const args = ['--conditions=@myelin/source', '--input-type=module', '-e', script]
  const said = execFileSync(process.execPath, args, { cwd: import.meta.dirname, encoding: 'utf8' })
  const { bytes, lockedBytes, kernelBytes, reason } = JSON.parse(said)
  assert.equal(bytes, 65_536)
  // A machine may allow no locks; then it must say so.
  if (reason === undefined) assert.deepEqual([lockedBytes, kernelBytes], [65_536, 65_536])
  else assert.equal(lockedBytes, 0)
})

test('without node:ffi secrets lie in ordinary memory, and it says why', () => {
  verifies('R096')
  const script = `
    import { keepSecret, secretMemory } from '@myelin/crypto'
    const kept = keepSecret(Uint8Array.of(1, 2, 3))
    console.log(JSON.stringify({ ...secretMemory(), kept: [...kept] }))`
  const flags = ['--no-experimental-ffi', '--conditions=@myelin/source', '--input-type=module']
  const args = [...flags, '-e', script]
  const said = execFileSync(process.execPath, args, { cwd: import.meta.dirname, encoding: 'utf8' })
  const { lockedBytes, reason, kept } = JSON.parse(said)
  assert.deepEqual([lockedBytes, kept], [0, [1, 2, 3]])
  assert.match(reason, /node:ffi/)
})

test('a secret is moved, not copied, and arrays share no memory', () => {
  verifies('R096')
  const given = Uint8Array.of(1, 2, 3, 4)
  const kept = keepSecret(given)
  assert.deepEqual([given, kept], [new Uint8Array(4), Uint8Array.of(1, 2, 3, 4)])
  const others = Array.from({ length: 100 }, () => secretArray(4))
  for (const other of others) other.fill(0xff)
  assert.deepEqual(kept, Uint8Array.of(1, 2, 3, 4))
  const long = secretArray(1_000_000)
  assert.equal(long.length, 1_000_000, 'in ordinary memory')
  assert.ok(secretMemory().bytes < 1_000_000)
})

test('places serve again when nobody holds them any more, as zeros', { tags: ['slow'] }, () => {
  verifies('R096')
  const script = `
    import { secretArray, secretMemory } from '@myelin/crypto'
    let dirty = 0
    for (let round = 0; round < 20; round += 1) {
      for (let i = 0; i < 1000; i += 1) {
        const array = secretArray(32)
        dirty += array.some((byte) => byte !== 0) ? 1 : 0
        array.fill(0xff)
      }
      gc()
      await new Promise((resolve) => setTimeout(resolve, 1))
    }
    console.log(JSON.stringify({ dirty, bytes: secretMemory().bytes }))`
  const flags = ['--expose-gc', '--conditions=@myelin/source', '--input-type=module']
  const args = [...flags, '-e', script]
  const said = execFileSync(process.execPath, args, { cwd: import.meta.dirname, encoding: 'utf8' })
  const { dirty, bytes } = JSON.parse(said)
  assert.equal(dirty, 0)
  assert.ok(bytes < 20 * 32_000, `${bytes} bytes for 640,000 that were taken`)
})

test('a disposed secret is gone from its place at once', () => {
  verifies('R096')
  const secret = new SecretBytes(Uint8Array.of(9, 9, 9))
  const held = secret.bytes
  secret[Symbol.dispose]()
  assert.deepEqual(held, new Uint8Array(3))
  assert.throws(() => secret.bytes, { code: 'CRYPTO_DISPOSED' })
})
