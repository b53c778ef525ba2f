// The lists of commands, their stability, and what a mistyped command is told.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runCli } from '../src/cli.ts'
import { commandSections, firstCommands, firstWordOf, sectionOf } from '../src/command-sections.ts'
import { commands } from '../src/commands.ts'

const names = commands.map(({ name }) => name)

async function myelin(line: string): Promise<{ code: number; text: string }> {
  let text = ''
  const stream = { write: (piece: string) => (text += piece) }
  const around = { stdout: stream, stderr: stream, environment: {} }
  const code = await runCli(line.split(' '), { ...around, signal: () => AbortSignal.abort() })
  return { code, text }
}

test('help fits 30 lines of 80 columns, and shows a dozen stable commands in sections', async () => {
  const lines = (await myelin('help')).text.trimEnd().split('\n')
  assert.ok(lines.length <= 30, `${lines.length} lines`)
  for (const line of lines) assert.ok(line.length <= 80, line)
  const shown = lines.flatMap((line) => /^ {2}(\S+)/.exec(line)?.[1] ?? [])
  assert.deepEqual(shown, firstCommands)
  for (const name of shown) assert.equal(sectionOf(name).stability, 'stable', name)
  assert.equal(lines.filter((line) => line.endsWith(':')).length, 3)
  assert.ok(lines.some((line) => line.includes('myelin help --all')))
})

test('help leads to jobs, the dashboard, tool servers, services, contracts and traces', async () => {
  const text = (await myelin('help')).text.replaceAll('\n', ' ')
  for (const word of ['job', 'work', 'dashboard', 'service', 'mcp']) {
    assert.ok(text.includes(`${word}"`), word)
    assert.equal((await myelin(`help ${word}`)).code, 0, word)
  }
  assert.match(text, /docs\/README\.md .* contracts and traces/)
})

test('help --all names every command below its stability, within 80 columns', async () => {
  const { text } = await myelin('help --all')
  for (const line of text.split('\n')) assert.ok(line.length <= 80, line)
  const sections = text.replace(/\n {4,}/g, ' ').split('\n\n')
  for (const name of names) {
    const { title, stability } = sectionOf(name)
    const [word, second] = name.split(' ')
    const row = new RegExp(`^ {2}(?:${name} |${word} … .*[:,] ${second}[,.])`, 'm')
    assert.match(sections.find((one) => one.startsWith(`${title} (${stability}):`)) ?? '', row)
  }
})

test('help --json names all commands, with and without --all', async () => {
  for (const line of ['help --json', 'help --all --json'])
    assert.deepEqual(JSON.parse((await myelin(line)).text), { commands: names })
})

test('every command is marked in its help, and is in the list of its group', {
  tags: ['slow'],
}, async () => {
  for (const name of names) {
    const { stability } = sectionOf(name)
    assert.match(
      (await myelin(`${name} --help`)).text,
      new RegExp(`^Stability: ${stability}\\.`, 'm'),
    )
    assert.equal(JSON.parse((await myelin(`${name} --help --json`)).text).stability, stability)
    if (name.includes(' '))
      assert.ok((await myelin(`help ${firstWordOf(name)}`)).text.includes(`\n  ${name} `), name)
  }
})

test('a command is experimental unless a section says otherwise, and a full name wins', () => {
  const levels = ['trust add', 'receipt verify', 'receipt other', 'new feature', 'hook'].map(
    (name) => sectionOf(name).stability,
  )
  assert.deepEqual(levels, ['stable', 'stable', 'experimental', 'experimental', 'internal'])
  const marked = commandSections.flatMap((section) => section.names)
  assert.equal(new Set(marked).size, marked.length)
  for (const name of marked.filter((one) => sectionOf(one).stability === 'stable'))
    assert.ok(names.includes(name) || names.map(firstWordOf).includes(name), name)
})

test('a mistyped command names the nearest one', async () => {
  const cases = {
    'sned bob hello': '"send"',
    'help sned': '"send"',
    'help trsut': '"trust"',
    'help trust lst': '"trust list"',
    'trust lst': '"trust list"',
    'trust rm bob': '"trust remove"',
    'trsut lst': '"trust list"',
    'list trust': '"trust list"',
    'trust-list': '"trust list"',
    sub: '"subscribe"',
    reload: '"config reload"',
    'swarm cordinate': '"swarm coordinate"',
    'help swarm cordinate': '"swarm coordinate"',
  }
  for (const [line, meant] of Object.entries(cases)) {
    const { code, text } = await myelin(line)
    assert.deepEqual([code, /did you mean (.*?);/.exec(text)?.[1]], [2, meant], `${line}: ${text}`)
  }
  assert.match((await myelin('stop')).text, /did you mean "down"/)
  for (const line of ['qqqqqqqq', 'trust foo', 'constructor', 'help __proto__'])
    assert.doesNotMatch((await myelin(line)).text, /did you mean/, line)
})
