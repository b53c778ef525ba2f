// Packs the package, and lets publint and "Are the types wrong?" judge it.
//
//   npm run lab -- lint-package

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { builtPaths, programOf } from './test/steps.ts'

const run = (...words: string[]): unknown =>
  execFileSync(process.execPath, words, { cwd: join(import.meta.dirname, '..'), stdio: 'inherit' })

run('scripts/test/build.ts', 'package')
run(programOf('publint', 'publint'), builtPaths.PACKED_PACKAGE, '--strict')
// The package has only ES modules, which CommonJS loads with `require` on the versions of Node.js that it supports.
const types = programOf('@arethetypeswrong/cli', 'attw')
run(types, builtPaths.PACKED_PACKAGE, '--profile', 'esm-only', '--no-definitely-typed')
