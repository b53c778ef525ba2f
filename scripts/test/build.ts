// Builds what tests start or install: `command`, which starts three times as fast as its sources, or `package`.

import { execFileSync } from 'node:child_process'
import { dirname } from 'node:path'
import { bundleCommand } from '../bundle.ts'
import { builtPaths } from './steps.ts'

if (process.argv[2] === 'command') await bundleCommand(dirname(builtPaths.JOINED_COMMAND))
else {
  const words = ['run', '-s', 'package', '--', '--pack-destination', 'dist']
  execFileSync('npm', words, { stdio: 'inherit', shell: process.platform === 'win32' })
}
