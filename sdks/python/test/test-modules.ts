// Runs the modules of tests of the package for Python. They are divided by topic, so that a change runs only those that it concerns.

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { patientMs } from '@myelin/testkit'
import { environment as command } from '../../compliance/environment.ts'

const folder = resolve(import.meta.dirname, '..')

const environment = {
  ...process.env,
  PYTHONDONTWRITEBYTECODE: '1',
  ...command,
}

function skipWithout(...words: readonly [string, ...string[]]): string | false {
  const [command, ...rest] = words
  const isThere = spawnSync(command, rest).status === 0
  return isThere ? false : `"${words.join(' ')}" fails here`
}

export const skip = skipWithout('python3', '-c', 'import sys; assert sys.version_info >= (3, 14)')

async function python(words: readonly string[], libraries: readonly string[]): Promise<string> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'myelin-python-'))
  const PYTHONPATH = [join(folder, 'src'), ...libraries].join(delimiter)
  const run = promisify(execFile)('python3', words, {
    cwd: folder,
    env: { ...environment, PYTHONPATH, XDG_DATA_HOME: scratch.path },
    timeout: patientMs(170_000),
  })
  const { stdout, stderr } = await run.catch((error: { stderr: string }) =>
    assert.fail(`python3 ${words.join(' ')}\n${error.stderr}`),
  )
  return stdout + stderr
}

/** Every module has exactly one topic. */
export function modulesOf(
  topic: 'queues' | 'models' | 'state' | 'documents' | 'others',
): readonly string[] {
  const topicOf = (name: string): typeof topic => {
    if (name.startsWith('test_job')) return 'queues'
    if (name === 'test_state.py') return 'state'
    if (name === 'test_documents.py') return 'documents'
    return /^test_(?:flower|learn|simulation|split|stages|steering|swarm|train)/.test(name)
      ? 'models'
      : 'others'
  }
  const names = readdirSync(join(folder, 'tests')).filter((name) => /^test.*\.py$/.test(name))
  return names.filter((name) => topicOf(name) === topic).sort()
}

/** Make a test of each module: all of them together would use up its time limit. */
export async function runModule(
  t: TestContext,
  name: string,
  libraries: readonly string[] = [],
): Promise<void> {
  const said = await python(['-m', 'unittest', '--verbose', join('tests', name)], libraries)
  assert.match(said, /^Ran [1-9]\d* tests?.*\n\nOK/m)
  // What Python skips is a skip of this run too.
  for (const [, title = '', skip = ''] of said.matchAll(/^(.*) \.\.\. skipped ['"](.*)['"]$/gm))
    await t.test(title, { skip }, () => {})
}
