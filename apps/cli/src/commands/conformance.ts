// myelin conformance: runs published test vectors against the code of this build.

import { statSync } from 'node:fs'
import { CliError, defineCommand, type Output, printable, usageError } from '@myelin/command'
import { importFromLab } from '../lab.ts'

/** What lab/conformance/src/command.ts exports. */
interface Conformance {
  readonly suiteNames: readonly string[]
  runSuite(
    output: Output,
    run: { suite: string; directory: string; isQuiet: boolean },
  ): Promise<boolean>
}

export const conformance = defineCommand({
  name: 'conformance',
  summary: 'Run a suite of test vectors against this build.',
  details: [
    'It needs a clone of the repository. For an unknown SUITE, it lists the suites.',
    'The command fails if a case fails, and also if no case passes, as in an empty folder.',
  ],
  options: {
    quiet: { kind: 'flag', short: 'q', describes: 'Do not print the counts of each file.' },
  },
  operands: {
    suite: { describes: 'The name of the suite.' },
    dir: { describes: 'The folder with the files of the suite.' },
  },
  examples: ['myelin conformance toml-test vectors/toml-test'],
  run: async ({ operands, options, output }) => {
    const { suiteNames, runSuite } = await importFromLab<Conformance>(
      'conformance/src/command.ts',
      'conformance',
    )
    if (!suiteNames.includes(operands.suite)) {
      const shown = JSON.stringify(printable(operands.suite))
      throw usageError(`unknown suite ${shown}; the suites are ${suiteNames.join(', ')}`, {
        name: operands.suite,
        known: suiteNames,
      })
    }
    requireFolder(operands.dir)
    const run = { suite: operands.suite, directory: operands.dir, isQuiet: options.quiet }
    return (await runSuite(output, run)) ? 0 : 1
  },
})

function requireFolder(path: string): void {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isDirectory()) return
  const problem = found === undefined ? 'does not exist' : 'is not a folder'
  throw new CliError('CLI_INPUT', `${path} ${problem}; name the folder with the files of the suite`)
}
