import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { readIdx } from '../../src/feature/swarm/idx-data.ts'

/** The IDX header: type 8 (bytes), the number of dimensions, each as u32 (yann.lecun.com/exdb/mnist). */
function idx(sizes: readonly number[], content: Uint8Array): Buffer {
  const header = Buffer.alloc(4 + 4 * sizes.length)
  header.set([0, 0, 8, sizes.length])
  for (const [i, size] of sizes.entries()) header.writeUInt32BE(size, 4 + 4 * i)
  return Buffer.concat([header, content])
}

test('MNIST is found under the names that its sources give it', () => {
  for (const place of ['', 'raw/', 'MNIST/raw/']) {
    for (const dot of ['-', '.']) {
      const folder = mkdtempSync(join(tmpdir(), 'myelin-idx-'))
      try {
        const images = join(folder, `${place}train-images${dot}idx3-ubyte`)
        mkdirSync(dirname(images), { recursive: true })
        writeFileSync(images, idx([2, 28, 28], new Uint8Array(2 * 784)))
        writeFileSync(
          images.replace('images', 'labels').replace('idx3', 'idx1'),
          idx([2], Uint8Array.of(3, 7)),
        )
        assert.equal(readIdx(folder, 'train').count, 2, `${place} ${dot}`)
      } finally {
        rmSync(folder, { recursive: true })
      }
    }
  }
})
