// For any path, the file of a service names that path for its reader, or the path is refused.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { launchdAgent, type ServicePlan, systemdUnit } from '../src/running/service-files.ts'

const pieces = [...`aé😀 '"\\%$;#=*?[]&<>-@:\`\u00a0`, '%h', '$HOME', '\\n', ']]>']
const names = [
  ...["O'Neil", 'space ', 'a\nb', 'a\uffff', 'a\ufdd0', 'a\\', "a='b"],
  ...(await fc.sample(fc.string({ unit: fc.constantFrom(...pieces), minLength: 1 }), {
    seed: 1,
    numRuns: 60,
  })),
]

const without = (tool: string): string | false =>
  spawnSync(tool, ['--version']).status !== 0 && `${tool} is not installed`

/** The plans that are not refused, each with its file. */
function written(root: string, write: (plan: ServicePlan) => string): [ServicePlan, string][] {
  const files = names.flatMap((name, at): [ServicePlan, string][] => {
    const home = join(root, `${at}`, name)
    const plan: ServicePlan = {
      name: `agent${at}`,
      home,
      folder: home,
      words: [join(home, 'node'), home],
      outputFile: join(home, 'log'),
      secretsFile: join(home, 'env'),
      environment: { XDG_DATA_HOME: home },
      stopSeconds: 30,
      umask: 0o022,
      priority: 0,
      bansPrivileges: false,
    }
    try {
      return [[plan, write(plan)]]
    } catch (error) {
      assert.match(String(error), /rename it/)
      return []
    }
  })
  assert.ok(files.length > 0.75 * names.length)
  return files
}

test('systemd reads each path of a unit', { skip: without('systemd-analyze') }, (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-units-'))
  t.after(() => rmSync(root, { recursive: true }))
  const units = written(root, systemdUnit)
  const files = units.map(([{ name, home }, text]) => {
    mkdirSync(home, { recursive: true })
    symlinkSync(process.execPath, join(home, 'node'))
    writeFileSync(join(root, `${name}.service`), text)
    return join(root, `${name}.service`)
  })
  // At this level, it prints each unit as it has read it.
  const env = { ...process.env, SYSTEMD_LOG_LEVEL: 'debug' }
  const words = ['verify', '--man=no', ...files]
  const { status, stdout, stderr } = spawnSync('systemd-analyze', words, {
    env,
    maxBuffer: 2 ** 27,
  })
  assert.deepEqual([status, `${stderr}`.match(/agent\d+\.service:\d+: .*/g)], [0, null])
  const lines = `${stdout}`.split('\n').map((line) => line.trimStart())
  const unescaped = (text: string): string => text.replace(/\\(.)|"/g, '$1')
  for (const [{ home }] of units) {
    assert.ok(lines.includes(`WorkingDirectory: ${home}`), home)
    assert.ok(lines.includes(`Environment: XDG_DATA_HOME=${home}`), home)
    // Variables and patterns are replaced only at the start of the service.
    const word = home.split('$').join('$$')
    const commands = [`${home}/node ${word}`, `/usr/bin/env ${word}/node ${word}`]
    assert.ok(
      commands.some((one) =>
        lines.some(
          (line) => line.startsWith('Command') && unescaped(line) === `Command Line: ${one}`,
        ),
      ),
      home,
    )
    assert.ok(lines.includes(`EnvironmentFile: -${home.replace(/[*?[\\]/g, '\\$&')}/env`), home)
  }
})

test('plistlib reads each path of a property list', { skip: without('python3') }, () => {
  const lists = written('/agents', launchdAgent)
  const program = `import json, plistlib, sys
print(json.dumps([plistlib.loads(text.encode()) for text in json.load(sys.stdin.buffer)]))`
  const input = JSON.stringify(lists.map(([, text]) => text))
  const { status, stdout, stderr } = spawnSync('python3', ['-c', program], { input })
  assert.equal(status, 0, `${stderr}`)
  const read = JSON.parse(`${stdout}`)
  for (const [at, [{ words, folder, environment }]] of lists.entries()) {
    const { ProgramArguments, WorkingDirectory, EnvironmentVariables } = read[at]
    assert.deepEqual(
      [ProgramArguments, WorkingDirectory, EnvironmentVariables],
      [words, folder, environment],
    )
  }
})
