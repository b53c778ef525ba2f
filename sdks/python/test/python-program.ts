// A Python program of the folder `tests`, which reads words and answers with lines of JSON.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { environment } from '../../compliance/environment.ts'

const folder = resolve(import.meta.dirname, '..')
const hasPython = spawnSync('python3', ['--version']).status === 0

export const skipWithoutPython = hasPython ? false : '"python3 --version" fails here'

export type PythonProgram = ReturnType<typeof startPython>

/** The program ends with `opened`. */
export function startPython(
  [file, ...words]: readonly [string, ...string[]],
  opened: AsyncDisposableStack,
) {
  const scratch = mkdtempSync(join(tmpdir(), 'myelin-python-'))
  opened.defer(() => rmSync(scratch, { recursive: true }))
  const own = {
    PYTHONPATH: join(folder, 'src'),
    PYTHONDONTWRITEBYTECODE: '1',
    XDG_DATA_HOME: scratch,
  }
  const child = spawn('python3', [join(folder, 'tests', file), ...words], {
    cwd: scratch,
    env: { ...process.env, ...environment, ...own },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  opened.defer(async () => {
    child.kill()
    await exited
  })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return {
    child,
    tell: (word: string) => void child.stdin.write(`${word}\n`),
    read: async () => JSON.parse((await lines.next()).value ?? assert.fail(`${file} has ended`)),
  }
}
