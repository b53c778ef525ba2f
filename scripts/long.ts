// The program behind .ci/long.

import { resolve } from 'node:path'
import { main } from './long/main.ts'
import { stages } from './long/stages.ts'
import { pinPython } from './programs/python.ts'
import { testFiles } from './test/tiers.ts'

process.chdir(resolve(import.meta.dirname, '..'))
pinPython()
process.exitCode = await main(stages, testFiles())
