// Prio3 on the real WebGPU, and without it. Each program has to end by itself.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  printedBy,
  skipWithoutSwiftShader as skip,
  withSwiftShader,
} from '@myelin/fixtures/learning/swiftshader'
import type { Prio3Choice } from '@myelin/learning'
import { verifies } from '@myelin/testkit'
import { uploadDigest } from './samples.ts'

const program = join(import.meta.dirname, 'engine-program.ts')
/** What the BigInt code of release 0.1.0 computes for 10,000 values, in the short and the regular field. */
const released = [
  'd97b24cf188f6c85bd944f8a49b131cade68bebaeb2393b00d445aeb5048fc7a',
  '389110d8978bc1b6646a6ae4fc9d7096c2cf80e6b08fd0892cc8022fc83e064e',
]

test('WebAssembly gives the bytes of the last release', async () => {
  assert.deepEqual(
    [await uploadDigest(undefined, 10_000), await uploadDigest(undefined, 10_000, false)],
    released,
  )
})

test('the shader gives them too, carries as BigInt does, and reports a program that does not fit', {
  skip,
  tags: ['slow'],
}, async () => {
  verifies('R113')
  assert.deepEqual(await printedBy([program, 'shader']), {
    areEdgesRight: [true, true],
    digests: released,
    isLongRight: true,
    refusal: 'LEARNING_GPU_FAILED',
  })
})

test('without WebAssembly, the bytes are the same', async () => {
  assert.deepEqual(await printedBy([program, 'bare']), {
    digest: await uploadDigest(),
    hasWasm: false,
  })
})

const withoutDriver = { ...withSwiftShader, VK_DRIVER_FILES: '/none.json' }
for (const [what, situation, env, reason] of [
  ['a missing package', 'uninstalled', withSwiftShader, /run: myelin install gpu$/],
  ['no adapter', 'chosen', withoutDriver, /finds no adapter/],
  ['an adapter in software', 'chosen', withSwiftShader, /swiftshader.* is software/],
  ['a lost device', 'lost', withSwiftShader, /device is lost/],
] as const) {
  test(`${what} ends on the CPU, with the same bytes and a reason`, { skip }, async () => {
    verifies('R113')
    const { digest, choices } = await printedBy<{ digest: string; choices: Prio3Choice[] }>(
      [program, situation],
      env,
    )
    assert.equal(digest, await uploadDigest())
    assert.deepEqual(
      choices.map(({ engine }) => engine),
      ['cpu'],
    )
    assert.match(choices[0]!.reason, reason)
  })
}
