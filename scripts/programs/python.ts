// Makes the Python of .python-version the one that tests start, in any folder.

import { spawnSync } from 'node:child_process'
import { delimiter, dirname } from 'node:path'

/** A shim, as of pyenv, chooses by the current folder. This puts its choice for the project first in the path. */
export function pinPython(): void {
  const words = ['-c', 'import sys; print(sys.executable)']
  const { status, stdout } = spawnSync('python3', words, {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  })
  if (status !== 0) return
  const [folder, path = ''] = [dirname(stdout.trim()), process.env.PATH]
  if (!path.split(delimiter).includes(folder)) process.env.PATH = folder + delimiter + path
}
