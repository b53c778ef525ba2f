// Tries what people download: makes the executable for this system, and runs the tests of the command with it. On Linux it also
// installs the Python wheel into an environment of its own, and runs the tests of the Python client there. Takes minutes, so it
// is no part of `npm test`.
//
//   npm run lab -- test-release [FILE…]     other tests than those that start the command

import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { makeExecutable } from './release/executable.ts'
import { layProgram } from './release/program.ts'
import { ownTarget, workFolder } from './release/targets.ts'
import { makeWheel } from './release/wheel.ts'

process.chdir(resolve(import.meta.dirname, '..'))
const testMs = 1_800_000
const target = ownTarget()
const program = await layProgram(join(workFolder, 'program'))
const folder = join(workFolder, target.name)
makeExecutable(target, program, folder)
const command = join(folder, process.platform === 'win32' ? 'myelin.exe' : 'myelin')

const startsCommand = /from '@myelin\/fixtures\/\w+\/(?:command-words|mcp-program|run-myelin)'/
const files = globSync([
  'apps/cli/test/*.e2e.test.ts',
  '{packages,features,integrations,runtime}/*/test/commands/*.e2e.test.ts',
]).filter((path) => startsCommand.test(readFileSync(path, 'utf8')))
const wanted = process.argv.slice(2)
const words = [
  '--conditions=@myelin/source',
  'scripts/test.ts',
  ...(wanted.length > 0 ? wanted : files),
]
const { status } = spawnSync(process.execPath, words, {
  env: { ...process.env, MYELIN_COMMAND: command },
  stdio: 'inherit',
  timeout: testMs,
  killSignal: 'SIGKILL',
})
if (wanted.length === 0 && target.wheel !== undefined) tryWheel()
process.exitCode ??= status ?? 1

/** The tests are copied, so that Python does not find the client's sources beside them. */
function tryWheel(): void {
  const place = mkdtempSync(join(tmpdir(), 'myelin-wheel-'))
  const run = (name: string, ...all: string[]) =>
    execFileSync(name, all, { cwd: place, stdio: 'inherit', timeout: testMs })
  try {
    const { name, bytes } = makeWheel(target, program)
    writeFileSync(join(place, name), bytes)
    run('python3', '-m', 'venv', 'python')
    const python = join(place, 'python/bin/python')
    run(python, '-m', 'pip', 'install', '--quiet', '--no-deps', name)
    cpSync('sdks/python/tests', join(place, 'tests'), { recursive: true })
    run(
      python,
      '-m',
      'unittest',
      'discover',
      '--start-directory',
      'tests',
      '--top-level-directory',
      '.',
    )
  } finally {
    rmSync(place, { recursive: true, force: true })
  }
}
