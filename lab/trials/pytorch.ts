// Runs the quickest tests of stages and of private steps with PyTorch, which it installs. `.ci/run` calls it.
//
//   npm run lab -- pytorch
// inputs: sdks/python/tests/test_{private_loops,stages_loops}.py

import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { environment } from '../../sdks/compliance/environment.ts'
import { pythonWith } from './science-python.ts'

const python = pythonWith('steps', ['pytorch-cpu'], ['opacus'])
const sdk = join(import.meta.dirname, '../../sdks/python')
using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-pytorch-'))
const own = {
  PYTHONPATH: join(sdk, 'src'),
  PYTHONDONTWRITEBYTECODE: '1',
  XDG_DATA_HOME: folder.path,
}
const run = (...words: string[]) =>
  execFileSync(python, words, {
    cwd: sdk,
    env: { ...process.env, ...environment, ...own },
    stdio: 'inherit',
    timeout: 10 * 60_000,
  })

// Without these, the tests would be skipped.
run('-c', 'import opacus, torch')
run('-m', 'unittest', 'tests.test_private_loops', 'tests.test_stages_loops')
