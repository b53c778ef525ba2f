// From three sites with tables to predictions that the server has not seen, by the command alone.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Machine, until } from '@myelin/fixtures/duties/machine'
import { SeededRandom } from '@myelin/learning'
import { verifies } from '@myelin/testkit'

/** No straight line parts the classes. */
function rings(count: number): string {
  const random = new SeededRandom(count)
  const lines = Array.from({ length: count }, (_, at) => {
    const [x, y, isWide] = [random.normal(), random.normal(), at % 2 === 0]
    const ring = x * x + y * y < (isWide ? 2 : 1) ? 'inner' : 'outer'
    return `${(50 + 10 * x).toFixed(2)},${y.toFixed(3)},${isWide ? 'wide' : 'narrow'},${ring}`
  })
  return ['x,y,kind,ring', ...lines, ''].join('\n')
}

verifies('R200')

type Row = Record<string, number | string>

test('a model with squares is trained, served and asked', { tags: ['slow'] }, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-inference-'))
  t.after(() => rmSync(root, { recursive: true, force: true }))
  await using ann = new Machine(root, 'ann')
  await using bob = new Machine(root, 'bob')
  const files = { train: rings(900), rows: rings(600), far: 'x,y,kind\n50,0,wide\n1e7,0,wide\n' }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, `${name}.csv`), text)
  const words = (line: string) => line.split(' ')
  const train = 'swarm --data ../train.csv --target ring --agents 3 --rounds 3'
  assert.match(
    await bob.ok(...words(`${train} --activation square --save m.safetensors`)),
    /hidden layer of 16/,
  )
  for (const one of [ann, bob])
    await one.ok('init', '--name', one.name, '--listen', '/ip4/127.0.0.1/tcp/0')

  // The agent runs inside the command, and the client's agent is not running.
  const serve = words('model serve m.safetensors --encrypted')
  const server = bob.start(...serve)
  await server.line(/^serving m.safetensors encrypted/)
  await server.line(/no privacy budget/)
  await ann.ok(
    ...['join', '--role', 'model-user'],
    (await until(() => bob.ok('invite', '--role', 'model-user'))).trim(),
  )
  const how = words('../rows.csv --probabilities --json')
  const plain: Row[] = JSON.parse(await bob.ok('learn', 'predict', 'm.safetensors', ...how))
  const asked: Row[] = JSON.parse(await ann.ok('model', 'ask', 'bob', ...how))
  assert.equal(asked.length, 600)
  assert.ok(asked.filter(({ ring, prediction }) => ring === prediction).length > 570)
  for (const [at, row] of asked.entries()) {
    const { prediction_inner: inner, prediction_outer: outer } = plain[at]!
    assert.deepEqual({ ...row, prediction_inner: inner, prediction_outer: outer }, plain[at])
    assert.ok(Math.abs(Number(row.prediction_inner) - Number(inner)) < 1e-4)
  }
  const far = await ann.run(...words('model ask bob ../far.csv'))
  assert.match(far.stderr, /far.csv, line 3: the row is .* standard deviations/)
  assert.deepEqual([far.stdout, far.code === 0], ['', false])
  assert.match((await bob.run(...serve)).stderr, /serves a model already/)
  server.kill('SIGINT')
  assert.equal(await server.exit, 0)

  // Both agents are running, and the model is served for as long as the command runs.
  await Promise.all([bob.up(), ann.up()])
  await ann.ok(
    'join',
    '--role',
    'model-user',
    (await bob.ok('invite', '--role', 'model-user')).trim(),
  )
  const beside = bob.start(...serve)
  await beside.line(/^serving/)
  assert.equal(
    await ann.ok(...words('model ask bob ../rows.csv')),
    await bob.ok(...words('learn predict m.safetensors ../rows.csv')),
  )
  beside.kill('SIGINT')
  assert.equal(await beside.exit, 0)
  await until(async () =>
    assert.match((await ann.run(...words('model ask bob ../rows.csv'))).stderr, /serves no model/),
  )
  const again = bob.start(...serve)
  await again.line(/^serving/)
  await bob.ok('down')
  assert.notEqual(await again.exit, 0, 'a model that is not served any more is no success')
})
