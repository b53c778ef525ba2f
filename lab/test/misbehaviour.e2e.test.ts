// A short run of `npm run lab -- misbehave`, in which each target gets inputs.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'

const script = resolve(import.meta.dirname, '../fuzz/misbehaviour/main.ts')

async function outputOf(...options: string[]): Promise<string> {
  const words = [...options, '--seed', process.env.TEST_SEED ?? '1']
  const running = promisify(execFile)(process.execPath, [
    '--conditions=@myelin/source',
    script,
    ...words,
  ])
  const { stdout } = await running.catch((failure: { stdout: string }) => failure)
  return stdout
}

async function misbehave(inputs: number): Promise<void> {
  assert.match(
    await outputOf('--inputs', `${inputs}`),
    new RegExp(`^${inputs} inputs to \\d{3} targets in \\d+ s\nnothing found$`, 'm'),
  )
}

test('no lie ends the agent, changes what its sender may not, or gets it a secret', async () => {
  await misbehave(1500)
})

test('nor do lies over two restarts', { tags: ['slow'] }, async () => {
  await misbehave(15_000)
})

test('no lying worker crashes a training or makes its model unusable', {
  tags: ['slow'],
}, async () => {
  const output = await outputOf('--inputs', '0', '--trainings', '4')
  assert.match(output, /^\d+ inputs to \d{2} targets in \d+ s\nnothing found$/m)
})
