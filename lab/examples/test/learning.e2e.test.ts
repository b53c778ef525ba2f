import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { patientMs, runTool, sharedPath, skipWithout } from '@myelin/testkit'

const example = join(import.meta.dirname, '../../../examples/learning')

/** Returns the accuracy that an example prints at its end, and all that it prints. */
async function run(file: string, ...words: string[]): Promise<readonly [number, string]> {
  const program = ['--conditions=@myelin/source', join(example, file), ...words]
  const { code, stdout, stderr } = await runTool(process.execPath, program, {
    timeoutMs: patientMs(170_000),
  })
  assert.equal(code, 0, stderr)
  return [Number(/accuracy (\d+\.\d) %\n$/.exec(stdout)?.[1]), stdout]
}

test('two agents learn MNIST', { skip: skipWithout('data/mnist') }, async () => {
  const [accuracy] = await run('mnist.ts', sharedPath('data/mnist') ?? '')
  assert.ok(accuracy > 90, `${accuracy}`)
})

test('a clinic trains with a server that sees neither pictures nor labels', async () => {
  const [accuracy] = await run('split.ts')
  assert.ok(accuracy > 70, `${accuracy}`)
})

test('hospitals train with masked updates, and each of these is confirmed', async () => {
  const [accuracy, printed] = await run('hospitals.ts')
  assert.ok(accuracy > 85, `${accuracy}`)
  assert.match(printed, /^12 updates confirmed/m)
})
