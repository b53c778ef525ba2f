// Trains on MNIST at three sites with ε = 8 for each example and with secure aggregation, and with Opacus on the pooled
// data. Fails unless the sites come within three points, and dp-accounting confirms their ε within 1 %. It first runs
// the tests and samples that need Opacus, TensorBoard and MLflow.
//
//   npm run lab -- example-privacy [-- --data FOLDER]
// inputs: sdks/python/tests/test_{training_*,private_loops}.py docs/guides/private-examples.md

import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { sharedPath } from '@myelin/testkit'
import { environment } from '../../../sdks/compliance/environment.ts'
import { checkSamples, pythonWith } from '../science-python.ts'

const { values } = parseArgs({ options: { data: { type: 'string' } } })
const data = values.data ?? sharedPath('data/mnist')
const wheels = ['opacus', 'dp-accounting', 'tensorboard', 'mlflow-skinny'] as const
const python = pythonWith('opacus', ['pytorch-cpu'], wheels)
const sdk = join(import.meta.dirname, '../../../sdks/python')
using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-examples-'))
const own = {
  PYTHONPATH: join(sdk, 'src'),
  PYTHONDONTWRITEBYTECODE: '1',
  XDG_DATA_HOME: folder.path,
}
const env = { ...process.env, ...environment, ...own, MLFLOW_DISABLE_TELEMETRY: 'true' }
const run = (...words: string[]) => execFileSync(python, words, { cwd: sdk, env, encoding: 'utf8' })

run(
  '-m',
  'unittest',
  'tests.test_private_loops',
  'tests.test_training_opacus',
  'tests.test_training_logs',
)
checkSamples('private-examples', folder.path, run)
if (data === undefined) console.log('skipped: the training needs --data with a folder of MNIST')
else {
  const words = [join(import.meta.dirname, 'train.py'), data, folder.path]
  execFileSync(python, words, { env, stdio: 'inherit' })
}
