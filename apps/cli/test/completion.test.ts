// The scripts of `myelin completion`, in the shells that they are for.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { patientMs } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-completion-'))
after(() => rmSync(folder, { recursive: true }))

/** What stands before the cursor, and what is offered there. */
const cases: readonly (readonly [line: string, offered: readonly string[]])[] = [
  ['myelin conf', ['config', 'conformance']],
  ['myelin config ', ['check', 'forget', 'reload', 'show']],
  ['myelin swarm w', ['work']],
  ['myelin send --del', ['--delivery']],
  ['myelin send --delivery at-', ['at-least-once', 'at-most-once']],
  ['myelin send --delivery=at-l', ['at-least-once']],
  ['myelin keys generate -a rsa-', ['rsa-2048', 'rsa-3072', 'rsa-4096']],
  ['myelin send ', ['alice', 'bob']],
  ['myelin send --ttl 12h bob neural', ['neural-update']],
  ['myelin group invite ', ['night-shift']],
  ['myelin group invite night-shift b', ['bob']],
  ['myelin ca import fi', ['file-a.pem', 'file-b.pem']],
  ['myelin ca import file-a.pem fi', ['file-a.pem', 'file-b.pem']],
  ['myelin up --config file-b', ['file-b.pem']],
]

/** In place of the agent that is asked for names. */
const names = `case $2 in peers) printf 'alice\\nbob\\n' ;; groups) echo night-shift ;; esac`

for (const name of ['file-a.pem', 'file-b.pem']) writeFileSync(join(folder, name), '')

async function script(shell: string): Promise<string> {
  let written = ''
  const write = (text: string | Uint8Array) => {
    written += text
  }
  const code = await runCli(['completion', shell], {
    stdout: { write },
    stderr: { write },
    environment: {},
    signal: () => new AbortController().signal,
  })
  assert.equal(code, 0, written)
  return written
}

function run(shell: string, words: readonly string[], text: string): string {
  const file = join(folder, `script.${shell}`)
  writeFileSync(file, text)
  const env = { PATH: `${folder}:${process.env.PATH}`, HOME: folder, TERM: 'dumb' }
  const options = { cwd: folder, env, encoding: 'utf8', timeout: patientMs(60_000) } as const
  const { stdout, stderr, status } = spawnSync(shell, [...words, file], options)
  assert.equal(status, 0, `${stderr}${stdout}`)
  assert.equal(stderr, '')
  return stdout
}

function skip(shell: string): string | false {
  const { error } = spawnSync(shell, ['-c', 'true'])
  return error === undefined ? false : `needs ${shell} (apt-get install ${shell})`
}

const offeredBy = (text: string) =>
  text.split('\n').map((line) => line.split(' ').filter(Boolean).sort())

test('bash completes commands, options, values, files and names', {
  skip: skip('bash'),
}, async () => {
  const lines = cases.map(([line]) => {
    // As readline splits a line: "=" is a word of its own.
    const words = line.replace('=', ' = ').split(' ')
    const quoted = words.map((word) => `'${word}'`).join(' ')
    return `COMP_WORDS=(${quoted}); COMP_CWORD=${words.length - 1}; _myelin; echo "\${COMPREPLY[*]}"`
  })
  const before = `myelin() { ${names}; }; compopt() { :; }`
  const shown = run('bash', ['--norc'], [await script('bash'), before, ...lines].join('\n'))
  assert.deepEqual(
    offeredBy(shown.trimEnd()),
    cases.map(([, offered]) => offered),
  )
})

test('fish completes the same', { tags: ['slow'], skip: skip('fish') }, async () => {
  const before = `function myelin; sh -c ${JSON.stringify(names.replaceAll('$2', '$1')).replaceAll('$', '\\$')} x $argv[2]; end`
  const lines = cases.map(([line]) => `echo (complete -C '${line}' | string replace -r '\\t.*' '')`)
  const shown = run('fish', ['--no-config'], [await script('fish'), before, ...lines].join('\n'))
  const offered = offeredBy(shown.trimEnd().replaceAll('--delivery=', ''))
  assert.deepEqual(
    offered,
    cases.map(([, words]) => words),
  )
})

/** zsh completes in a terminal alone: another zsh types into one, and the candidates come out between two marks. */
const zshTerminal = `
setopt extendedglob
zmodload zsh/zpty
for line in "\${(@f)$(<LINES)}"; do
  zpty child zsh -f -i
  zpty -w child 'source CHILD'
  zpty -r -m child text '*READY*' || exit 1
  zpty -w -n child "$line"$'\\t'
  zpty -r -m child text '*END*' || exit 1
  zpty -d child
  print -r -- \${\${\${text#*BEGIN}%%END*}//[[:space:]]##/ }
done`

const zshChild = `
PS1=
autoload -U compinit; compinit -C -d dump
compadd() {
  if [[ \${@[1,(i)(-|--)]} == *-(O|A|D)\\ * ]]; then builtin compadd "$@"; return; fi
  local -a hits; builtin compadd -A hits "$@"
  print -l -- $hits
  (( $#hits ))
}
begin() { print BEGIN }; finish() { print END }
compprefuncs=(begin) comppostfuncs=(finish)`

test('zsh completes the same', { tags: ['slow'], skip: skip('zsh') }, async () => {
  const child = [zshChild, await script('zsh'), `myelin() { ${names}; }`, 'print READY']
  writeFileSync(join(folder, 'child.zsh'), child.join('\n'))
  writeFileSync(join(folder, 'lines'), cases.map(([line]) => line).join('\n'))
  const terminal = zshTerminal.replace('CHILD', './child.zsh').replace('LINES', 'lines')
  assert.deepEqual(
    offeredBy(run('zsh', ['-f'], terminal).trimEnd()),
    cases.map(([, words]) => words),
  )
})
