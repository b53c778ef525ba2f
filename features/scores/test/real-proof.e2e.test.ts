// The only test that computes a proof: from a training to the verdict, between two agents. NumPy counts for itself, and a program
// with o1js alone verifies.

import assert from 'node:assert/strict'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type RunResult, startMyelin } from '@myelin/fixtures/command/run-myelin'
import type { Scene } from '@myelin/fixtures/duties'
import { openScene } from '@myelin/fixtures/duties/stage'
import { eventually, patientMs, runTool, SeededRandom, verifies } from '@myelin/testkit'
import type { ProvedScore } from '../src/challenge.ts'

verifies('R199')

/** Follows docs/guides/model-proofs.md. Prints the count and the words of the samples. */
const counter = `
import csv, json, numpy as np
from safetensors import safe_open
with safe_open("training/model.safetensors", "np") as file:
    schema = json.loads(file.metadata()["schema"])
    biases, matrix = (file.get_tensor(name).astype(float) for name in sorted(file.keys()))
weights = np.vstack([matrix.T, biases / 4])
weights -= (weights.min(1, keepdims=True) + weights.max(1, keepdims=True)) / 2
weights = np.floor(weights / abs(weights).max() * 127 + 0.5)
def inputs_of(column, cell):
    if column["kind"] == "category": return [cell == one for one in column["categories"]]
    value = (float(cell) - column["mean"]) / column["scale"] if cell else 0
    return [value, cell == ""] if column["hasGaps"] else [value]
rows = list(csv.DictReader(open("test.csv")))
inputs = np.float32([sum((inputs_of(one, row[one["name"]]) for one in schema["inputs"]), []) for row in rows])
inputs = np.clip(np.floor(inputs.astype(float) * 32 + 0.5), -511, 511)
labels = np.array([schema["target"]["classes"].index(row["kind"]) for row in rows])
scores = np.c_[inputs, np.full(len(rows), 128)] @ weights
own = scores[np.arange(len(rows)), labels]
words = np.c_[np.pad(inputs, ((0, 0), (0, 64 - inputs.shape[1]))) + 511, labels]
print(json.dumps({"right": int(((scores >= own[:, None]).sum(1) == 1).sum()), "words": words.astype(int).ravel().tolist()}))
`

const verifier = `
import { Field, Poseidon, setBackend, verify } from 'o1js'
import { json } from 'node:stream/consumers'
setBackend('native')
const { proofs: [proof], verificationKey, words, right } = await json(process.stdin)
const packed = []
for (let at = 0; at < words.length; at += 15)
  packed.push(Field(words.slice(at, at + 15).reduceRight((sum, word) => (sum << 16n) + BigInt(word), 0n)))
const claim = [proof.publicInput[0], Poseidon.hash(packed).toString(), String(right)]
for (const publicInput of [claim, claim.with(0, '1'), claim.with(1, '1'), claim.with(2, String(right + 1))])
  console.log(await verify({ ...proof, publicInput }, verificationKey))
`

/** Three kinds that overlap, with gaps in one column and categories in another. */
function table(rows: number, random: SeededRandom): string {
  const lines = Array.from({ length: rows }, (_, at) => {
    const kind = at % 3
    const near = (centre: number) =>
      (centre + 3 * (random.fraction() - random.fraction())).toFixed(2)
    const ward = ['north', 'south', 'east'][random.chance(0.6) ? kind : random.between(0, 2)]
    return [near(2 * kind), at % 7 === 0 ? '' : near(50 + (kind % 2)), ward, 'abc'[kind]].join()
  })
  return ['size,weight,ward,kind', ...lines, ''].join('\n')
}

const { code } = await runTool('python3', ['-c', 'import numpy, safetensors']).catch(() => ({
  code: 1,
}))
const lifetimeMs = patientMs(900_000)
const step = {
  skip: code !== 0 && 'numpy or safetensors for Python is not installed',
  timeout: lifetimeMs,
}

// The tests are the steps of one challenge, so that each long one has a time limit of its own.
const opened = new AsyncDisposableStack()
after(() => opened.disposeAsync())
let scene: Scene
let challenge: () => Promise<RunResult>
let verdict: Promise<RunResult>
let input: string

test(
  'a trained model is committed, and a challenge after a restart compiles into the home',
  step,
  async () => {
    scene = await openScene('first pair', [], opened)
    const { ann, bob } = scene
    const random = new SeededRandom(1n)
    writeFileSync(join(ann.folder, 'train.csv'), table(600, random))
    writeFileSync(join(ann.folder, 'test.csv'), table(100, random))
    const learn =
      'learn start --target kind --data train.csv --agents 1 --rounds 3 --activation none'
    await ann.ok(...learn.split(' '), '--home', 'training')
    const committed = await ann.ok('model', 'commit', 'training/model.safetensors', '--json')
    assert.match(await ann.ok('model', 'allow', 'bob'), /bob may ask for 1 proof/)
    // The daemons of a scene end before a busy machine has a proof. Bob needs none.
    await Promise.all([ann.kill(), bob.kill()])
    const environment = { HOME: ann.folder, MYELIN_HOME: ann.home }
    const owner = opened.use(
      startMyelin(['up', '--json'], { cwd: ann.folder, environment, lifetimeMs }),
    )
    await owner.line(/"event":"ready"/)

    const words = `model challenge ann --target kind --at-least 0.6 --json --commitment ${JSON.parse(committed).commitment}`
    challenge = () => bob.run(...words.split(' '), '--data', join(ann.folder, 'test.csv'))
    let ended: RunResult | undefined
    verdict = challenge().then((result) => (ended = result))
    const cache = join(ann.home, 'score-cache')
    const hasKeys = () => existsSync(cache) && readdirSync(cache).length >= 4
    await eventually(() => hasKeys() || ended !== undefined, { withinMs: lifetimeMs, everyMs: 500 })
    assert.ok(hasKeys(), ended?.stderr ?? '')
  },
)

test('the proved count is that of NumPy, and the allowance is spent', step, async () => {
  const { code, stdout, stderr } = await verdict
  assert.equal(code, 0, stderr)
  const score: ProvedScore = JSON.parse(stdout)
  const counted = await runTool('python3', ['-c', counter], { cwd: scene.ann.folder })
  assert.equal(counted.code, 0, counted.stderr)
  const expected = JSON.parse(counted.stdout)
  assert.deepEqual([score.right, score.samples], [expected.right, 100])
  assert.ok(score.right < 100, 'the table is too easy to tell counts apart')
  input = JSON.stringify({ ...score, ...expected })

  const again = await challenge()
  assert.equal(again.code, 1)
  assert.match(again.stderr, /not_allowed/)
})

test(
  'o1js alone accepts the proof, but not for another model, other samples or a higher count',
  step,
  async () => {
    const options = { cwd: import.meta.dirname, input, timeoutMs: lifetimeMs }
    const alone = await runTool(process.execPath, ['--input-type=module', '-e', verifier], options)
    assert.equal(alone.stdout, 'true\nfalse\nfalse\nfalse\n', alone.stderr)
  },
)
