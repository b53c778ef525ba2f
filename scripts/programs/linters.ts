// The linter and the type checker of Python, in an environment of their own. What they find then depends neither on their
// release of the day nor on the other packages of the machine.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { toolsFolder } from '../../packages/testkit/src/tool.ts'
import { fromPypi } from './versions.ts'

/** The package imports numpy, whose types mypy reads. */
const packages = [fromPypi('ruff'), fromPypi('mypy'), fromPypi('numpy')]
const folder = join(toolsFolder(), packages.join('-').replaceAll('==', '-'))
const isWindows = process.platform === 'win32'
const pythonIn = (environment: string): string =>
  join(environment, isWindows ? 'Scripts/python.exe' : 'bin/python')

/** It exists only if the installation is whole. Run the linters as its modules. */
export const lintersPython: string = pythonIn(folder)

/** Does nothing if they are there. Throws if there is no Python, or PyPI cannot be reached. */
export function installLinters(): void {
  if (existsSync(lintersPython)) return
  mkdirSync(toolsFolder(), { recursive: true })
  const partial = mkdtempSync(`${folder}-partial-`)
  const options = { stdio: 'pipe', timeout: 240_000 } as const
  try {
    execFileSync(isWindows ? 'python' : 'python3', ['-m', 'venv', partial], options)
    const install = ['install', '--quiet', '--no-compile', '--retries', '2', ...packages]
    execFileSync(pythonIn(partial), ['-m', 'pip', ...install], options)
    // Another run may have been quicker.
    if (existsSync(lintersPython)) return
    // The Python that an earlier installation linked to may be gone.
    rmSync(folder, { recursive: true, force: true })
    renameSync(partial, folder)
  } finally {
    rmSync(partial, { recursive: true, force: true })
  }
}
