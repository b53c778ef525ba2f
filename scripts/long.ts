// The program behind .ci/long.

import { resolve } from 'node:path'
import { main } from './long/main.ts'
import { stages } from './long/stages.ts'
import { testFiles } from './test/tiers.ts'

process.chdir(resolve(import.meta.dirname, '..'))
// So that pyenv follows .python-version in temporary folders too.
process.env.PYENV_DIR = process.cwd()
process.exitCode = await main(stages, testFiles())
