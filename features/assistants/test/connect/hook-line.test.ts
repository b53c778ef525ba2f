import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import type { MyelinCommand } from '../../src/feature/connect/coding-client.ts'
import { hookLine, isCompound, readHookLine } from '../../src/feature/connect/hook-line.ts'

const call = 'hook stop --client codex'
const windows: MyelinCommand = {
  program: 'C:\\Program Files\\nodejs\\node.exe',
  words: ["C:\\Users\\o'b $x\\myelin\\main.mjs"],
  environment: {},
}

test('a shell gets the words and the variables as they are', () => {
  const myelin = {
    program: '/bin/sh',
    words: ['-c', 'printf "%s|" "$MYELIN_HOME" "$@"', 'myelin', "o'b $x `y`"],
    environment: { MYELIN_HOME: "/a b/o'c" },
  }
  const said = execFileSync('/bin/sh', ['-c', hookLine(call, myelin, { shell: 'sh' })])
  assert.equal(`${said}`, "/a b/o'c|o'b $x `y`|hook|stop|--client|codex|")
})

test('Git Bash gets forward slashes', () => {
  const line = hookLine(call, windows, { shell: 'git-bash' })
  assert.equal(
    `${execFileSync('/bin/sh', ['-c', `printf '%s|' ${line}`])}`,
    "C:/Program Files/nodejs/node.exe|C:/Users/o'b $x/myelin/main.mjs|hook|stop|--client|codex|",
  )
})

test('PowerShell gets its call operator, and a plain line also suits cmd.exe', () => {
  const pinned = { ...windows, environment: { MYELIN_HOME: "D:\\o'c" } }
  assert.equal(
    hookLine(call, pinned, { shell: 'powershell' }),
    `$env:MYELIN_HOME='D:\\o''c'; & 'C:/Program Files/nodejs/node.exe' 'C:/Users/o''b $x/myelin/main.mjs' ${call}`,
  )
  const plain = { program: 'C:\\bin\\myelin.exe', words: [], environment: {} }
  assert.equal(hookLine(call, plain, { shell: 'powershell' }), `C:/bin/myelin.exe ${call}`)
})

test('a line is known again, whatever its paths hold', () => {
  for (const shell of ['sh', 'git-bash', 'powershell'] as const)
    for (const odd of ["/o'b; (x) & y", '/a\u200bb', '/"q" \\']) {
      const myelin = { program: `${odd}/myelin`, words: [], environment: { MYELIN_HOME: odd } }
      const line = hookLine(call, myelin, { shell })
      const earlier = readHookLine(line)
      assert.ok(earlier && !isCompound(earlier), line)
      assert.equal(hookLine(call, myelin, { shell, earlier }), line)
    }
  assert.equal(readHookLine(`other ${call}`), undefined)
})
