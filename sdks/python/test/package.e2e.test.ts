// The package for Python: its own tests. The examples of its README run with the samples of all other pages.

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { after, test } from 'node:test'
import { promisify } from 'node:util'
import { patientMs, verifies } from '@myelin/testkit'
import { environment as command } from '../../compliance/environment.ts'

const folder = resolve(import.meta.dirname, '..')
const scratch = await mkdtemp(join(tmpdir(), 'myelin-python-'))
after(() => rm(scratch, { recursive: true, force: true }))

const environment = {
  ...process.env,
  PYTHONPATH: join(folder, 'src'),
  PYTHONDONTWRITEBYTECODE: '1',
  ...command,
  XDG_DATA_HOME: scratch,
}

function skipWithout(...words: readonly [string, ...string[]]): string | false {
  const [command, ...rest] = words
  const isThere = spawnSync(command, rest).status === 0
  return isThere ? false : `"${words.join(' ')}" fails here`
}

const skipWithoutPython = skipWithout(
  'python3',
  '-c',
  'import sys; assert sys.version_info >= (3, 11)',
)

async function python(words: readonly string[]): Promise<string> {
  const run = promisify(execFile)('python3', words, {
    cwd: folder,
    env: environment,
    timeout: patientMs(170_000),
  })
  const { stdout, stderr } = await run.catch((error: { stderr: string }) =>
    assert.fail(`python3 ${words.join(' ')}\n${error.stderr}`),
  )
  return stdout + stderr
}

// Each module has the time limit to itself, which all of them together would nearly use up.
for (const file of globSync('tests/test*.py', { cwd: folder }).sort())
  test(`the Python tests in ${basename(file)} pass`, {
    tags: ['slow'],
    skip: skipWithoutPython,
  }, async (t) => {
    verifies('R052', 'R053')
    const said = await python(['-m', 'unittest', '--verbose', file])
    assert.match(said, /^Ran [1-9]\d* tests?.*\n\nOK/m)
    // What Python skips is a skip of this run too.
    for (const [, name = '', skip = ''] of said.matchAll(/^(.*) \.\.\. skipped ['"](.*)['"]$/gm))
      await t.test(name, { skip }, () => {})
  })
