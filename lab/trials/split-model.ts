// Runs the tests and samples of PyTorch stages, and the example that splits distilgpt2 in three. Fails unless
// the split model gives the tokens of the whole one, and its gradients within 1e-5. Then it kills a stage of
// SmolLM2 at token 50 of 100, and fails unless a spare one gives the tokens of the whole model.
//
//   npm run lab -- split-model
// inputs: sdks/python/tests/*stage*.py sdks/python/tests/*{split_,chat_}*.py docs/guides/{language,split}-models.md

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { environment } from '../../sdks/compliance/environment.ts'
import { openScene } from '../bench/split-model/open-scene.ts'
import { checkSamples, pythonWithTransformers } from './science-python.ts'

const python = pythonWithTransformers()
const root = join(import.meta.dirname, '../..')
using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-split-'))
const own = {
  PYTHONPATH: join(root, 'sdks/python/src'),
  PYTHONDONTWRITEBYTECODE: '1',
  XDG_DATA_HOME: folder.path,
}
const run = (...words: string[]) =>
  execFileSync(python, words, {
    cwd: join(root, 'sdks/python'),
    env: { ...process.env, ...environment, ...own },
    encoding: 'utf8',
    timeout: 20 * 60_000,
  })

// The other tests of that module need no PyTorch, and run with those of the package.
run('-m', 'unittest', 'tests.test_stages.Stages')
run(
  '-m',
  'unittest',
  'tests.test_stages_callers',
  'tests.test_stages_loops',
  'tests.test_stages_training',
)
run(
  '-m',
  'unittest',
  'tests.test_split_chat',
  'tests.test_split_folders',
  'tests.test_split_serving',
  'tests.test_split_generation',
  'tests.test_split_training',
)
for (const page of ['language-models', 'split-models']) checkSamples(page, folder.path, run)
const said = run(join(root, 'examples/split-model/split.py'))
console.log(said)
assert.match(said, /^same tokens: True$/m)
assert.ok(Number(/^gradients of 76 tensors within (.+)$/m.exec(said)?.[1]) <= 1e-5)

for (const dtype of ['float32', 'bfloat16'] as const) {
  await using scene = await openScene({ spares: 1, dtype })
  await scene.kill(100, 50)
  console.log(`${dtype}: the same 100 tokens, with a stage killed at token 50`)
}
