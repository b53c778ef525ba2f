// Builds what tests start or install: `command`, which starts three times as fast as its sources, `package` or `linters`.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, renameSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { bundlePrograms } from '../bundle.ts'
import { installLinters } from '../programs/linters.ts'
import { builtPaths } from './steps.ts'

if (process.argv[2] === 'command') await buildCommand()
else if (process.argv[2] === 'linters') buildLinters()
else {
  const words = ['run', '-s', 'package', '--', '--pack-destination', 'dist']
  execFileSync('npm', words, { stdio: 'inherit', shell: process.platform === 'win32' })
}

/** Without them their tests are skipped aloud, which the gate does not accept: it has to check the Python, too. */
function buildLinters(): void {
  try {
    installLinters()
  } catch (error) {
    if (process.env.CI) throw error
  }
}

/** The tests of another run may be starting the command meanwhile, so each file is replaced in one step, and none is removed. */
async function buildCommand(): Promise<void> {
  const built = await bundlePrograms({})
  for (const entry of readdirSync(built, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const from = join(entry.parentPath, entry.name)
    const to = join(dirname(builtPaths.JOINED_COMMAND), relative(built, from))
    mkdirSync(dirname(to), { recursive: true })
    renameSync(from, to)
  }
}
