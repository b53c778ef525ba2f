// A client in Python, with the SEAL of TenSEAL, asks an agent.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { modelOf, plainScores, randomRows } from '@myelin/fixtures/learning/inference-models'
import { serveEncrypted } from '@myelin/inference'
import { createAgent } from '@myelin/node'
import { patientMs, runTool, verifies } from '@myelin/testkit'

verifies('R200')

const probe = await runTool('python3', ['-c', 'import tenseal, zstandard']).catch(() => undefined)
const skip = probe?.code !== 0 && 'tenseal for Python is not installed'
const sdk = resolve(import.meta.dirname, '../../../sdks/python/src')

for (const shape of [
  [64, 10],
  [30, 16, 3],
])
  test(`TenSEAL gets the plain scores of the layers ${shape.join('-')}`, {
    skip,
    tags: ['slow'],
  }, async (t) => {
    const home = mkdtempSync(join(tmpdir(), 'myelin-tenseal-'))
    t.after(() => rmSync(home, { recursive: true, force: true }))
    const model = modelOf(shape)
    await using bob = await createAgent({ name: 'bob', listen: ['/ip4/127.0.0.1/tcp/0'] })
    await using _service = await serveEncrypted(bob, model)
    const rows = randomRows(shape[0]!, 300).map((row) => Object.values(row))
    const { code, stdout, stderr } = await runTool(
      'python3',
      [join(import.meta.dirname, 'tenseal_client.py')],
      {
        input: JSON.stringify({ token: await bob.invite({ roles: ['member'] }), rows }),
        timeoutMs: patientMs(180_000),
        environment: {
          HOME: home,
          PYTHONPATH: [sdk, process.env.PYTHONPATH ?? []].flat().join(delimiter),
          MYELIN_COMMAND: [commandProgram, ...commandWords].map((word) => `"${word}"`).join(' '),
        },
      },
    )
    assert.equal(code, 0, stderr)
    const scores: number[][] = JSON.parse(stdout)
    const classOf = (some: readonly number[]) => some.indexOf(Math.max(...some))
    for (const [at, row] of rows.entries()) {
      const plain = plainScores(shape, model.network.weights, row)
      assert.ok(
        plain.every((score, to) => Math.abs(score - scores[at]![to]!) < 1e-4),
        `${scores[at]} for ${plain}`,
      )
      assert.equal(classOf(scores[at]!), classOf(plain))
    }
  })
