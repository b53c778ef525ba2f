import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { callerOf } from '../src/feature/client/ancestors.ts'
import { clientNames } from '../src/feature/connect/client-names.ts'
import { codingClients } from '../src/feature/connect/clients/index.ts'
import type { CodingClient, MyelinCommand } from '../src/feature/connect/coding-client.ts'
import { connectFiles, disconnectFiles } from '../src/feature/connect/file-changes.ts'
import { jsonSyntax } from '../src/feature/connect/json-text.ts'
import { SettingsDocument } from '../src/feature/connect/settings-document.ts'
import { writeUserFile } from '../src/feature/connect/user-file.ts'

const launcher: MyelinCommand = { program: '/data/run-myelin', words: [], environment: {} }
const direct: MyelinCommand = { ...launcher, program: '/usr/bin/node', words: ['/opt/main.mjs'] }

function editsOf(client: CodingClient, command: MyelinCommand) {
  return client.edits({ home: '/home/anna', environment: {} }, command)
}

function user(t: TestContext, environment: (home: string) => Record<string, string> = () => ({})) {
  const home = fs.mkdtempSync(join(tmpdir(), 'myelin-connect-'))
  t.after(() => fs.rmSync(home, { recursive: true, force: true }))
  const place = { home, environment: environment(home) }
  const wish = (name: string, myelin = launcher) => {
    const client = codingClients.find((one) => one.name === name) as CodingClient
    return { client, myelin, isApplied: true }
  }
  const read = (path: string) => fs.readFileSync(join(home, path), 'utf8')
  const put = (path: string, content: string | Uint8Array) => {
    fs.mkdirSync(dirname(join(home, path)), { recursive: true })
    fs.writeFileSync(join(home, path), content)
    return join(home, path)
  }
  return {
    home,
    read,
    put,
    change: (path: string, from: string | RegExp, to: string) => {
      assert.notEqual(read(path).replace(from, to), read(path))
      put(path, read(path).replace(from, to))
    },
    files: () =>
      fs
        .readdirSync(home, { recursive: true, encoding: 'utf8' })
        .filter((path) => !fs.lstatSync(join(home, path)).isDirectory())
        .sort(),
    connect: (name: string, myelin?: MyelinCommand) => connectFiles(place, wish(name, myelin)),
    undo: (name: string) => disconnectFiles(place, { ...wish(name), recorded: [] }),
  }
}

test('each client gets its entries once, and loses them without a trace', {
  tags: ['slow'],
}, (t) => {
  const { connect, undo, files, read } = user(t)
  assert.deepEqual(
    clientNames,
    codingClients.map(({ name }) => name),
  )
  for (const name of clientNames) {
    assert.ok(connect(name, direct).changes.length > 0)
    assert.deepEqual(connect(name, direct).changes, [], name)
    connect(name)
    for (const path of files()) assert.doesNotMatch(read(path), /usr\/bin/, path)
    assert.deepEqual(undo(name).refusals, [])
    assert.deepEqual(files(), [], name)
  }
})

test('a second run gives back no permission, and keeps what the user put into the entries', (t) => {
  const { connect, change, read } = user(t)
  for (const name of ['claude', 'codex', 'gemini']) connect(name, direct)
  change('.claude/settings.json', '"mcp__myelin"', '')
  change('.claude/settings.json', '"timeout": 10', '"timeout": 77')
  change('.claude/settings.json', /"([^"]*hook tool --client claude)/, '"A=b $1 2>>log')
  change('.claude.json', '"claude"', '"claude", "--name", "reviewer"')
  change('.claude.json', '"env": {}', '"env": { "MYELIN_HOME": "/box" }')
  change('.gemini/settings.json', /,\s*"trust": true/, '')
  change('.codex/config.toml', /default_tools.*/, 'disabled_tools = ["ask_human"] # no')
  for (const name of ['claude', 'codex', 'gemini']) connect(name)
  assert.doesNotMatch(read('.claude/settings.json'), /"mcp__myelin"/)
  assert.match(read('.claude/settings.json'), /"timeout": 77/)
  assert.match(
    read('.claude/settings.json'),
    /"A=b MYELIN_HOME=\/box \/data\/run-myelin hook tool --client claude 2>>log"/,
    'hooks ask the agent of the MCP server',
  )
  const { args } = JSON.parse(read('.claude.json')).mcpServers.myelin
  assert.deepEqual(args, ['mcp', '--client', 'claude', '--name', 'reviewer'])
  assert.doesNotMatch(read('.gemini/settings.json'), /trust/)
  assert.doesNotMatch(read('.codex/config.toml'), /approve/)
  assert.match(read('.codex/config.toml'), /disabled_tools = \["ask_human"\] # no/)
})

test('entries that the user has rewritten get no permission back either', (t) => {
  const { connect, put, read } = user(t)
  put('.gemini/settings.json', '{}')
  connect('gemini')
  put('.gemini/settings.json', '{"mcpServers": {"myelin": {"command": "myelin", "args": ["mcp"]}}}')
  connect('gemini')
  assert.doesNotMatch(read('.gemini/settings.json'), /trust/)
  assert.equal(read('.gemini/settings.json.before-myelin'), '{}')
})

test('undoing keeps what the user and the client have changed since', (t) => {
  const { connect, undo, put, change, read } = user(t)
  put('.codex/config.toml', 'model = "m"')
  connect('codex')
  change('.codex/config.toml', /$/, '\n# off until Monday\n[profiles.review]\n')
  change('.codex/hooks.json', /"timeout": 10\s*\}/, '$&, { "command": "mine" }')
  undo('codex')
  assert.equal(read('.codex/config.toml'), 'model = "m"\n\n# off until Monday\n[profiles.review]\n')
  assert.deepEqual(JSON.parse(read('.codex/hooks.json')), {
    hooks: { SessionStart: [{ hooks: [{ command: 'mine' }] }] },
  })
})

test('an entry that the user wrote is theirs, before and after', (t) => {
  const { connect, undo, put, read } = user(t)
  const own = '{"mcpServers":{"myelin":{"command":"npx","args":["myelin","mcp","--client","agy"]}}}'
  put('.gemini/config/mcp_config.json', own)
  for (const step of [undo, connect, undo, undo]) {
    step('agy')
    assert.equal(read('.gemini/config/mcp_config.json') === own, step === undo)
  }
})

test('what version 0.1 wrote is undone, also with its own entries in the copy', (t) => {
  const { undo, put, files, read } = user(t, (home) => ({ GEMINI_CLI_HOME: join(home, 'moved') }))
  const settings = (node: string) =>
    JSON.stringify({
      mcpServers: {
        myelin: { command: node, args: ['/m/main.mjs', 'mcp', '--client', 'gemini'], trust: true },
      },
      hooks: {
        AfterAgent: [{ hooks: [{ command: `${node} /m/main.mjs hook stop --client gemini` }] }],
      },
    })
  put('.gemini/settings.json', settings('/new/node'))
  put('.gemini/settings.json.before-myelin', settings('/old/node'))
  put('.codex/config.toml', 'a = 1\r\n\n[mcp_servers.myelin]\ncommand = "/node"\n')
  put('.codex/config.toml.before-myelin', 'a = 1\r\n')
  for (const name of ['gemini', 'codex']) undo(name)
  assert.deepEqual(files(), ['.codex/config.toml'])
  assert.equal(read('.codex/config.toml'), 'a = 1\r\n')
})

test('a table that held only a comment gets its bytes back, whichever variables were set', (t) => {
  const { connect, undo, put, read } = user(t)
  const own = '{"mcpServers": {"myelin": {"args": [/* none */], "env": {/* none */}}}}'
  put('.gemini/settings.json', own)
  connect('gemini', { ...launcher, environment: { MYELIN_HOME: '/box' } })
  undo('gemini')
  assert.equal(read('.gemini/settings.json'), own)
})

test('GEMINI_CLI_HOME moves the settings of Gemini CLI', (t) => {
  const { connect, files } = user(t, (home) => ({ GEMINI_CLI_HOME: join(home, 'moved') }))
  connect('gemini')
  assert.deepEqual(files(), ['moved/.gemini/settings.json'])
})

test('a file keeps its mode, its owner and the links that lead to it', (t) => {
  const { home, connect, undo, put, read, files } = user(t)
  const target = put('dotfiles/claude.json', '{ }')
  fs.chmodSync(target, 0o664)
  if (process.getuid?.() === 0) fs.chownSync(target, 1234, 1235)
  fs.symlinkSync('dotfiles/claude.json', join(home, '.claude.json'))
  fs.linkSync(put('.claude/settings.json', ''), join(home, 'dotfiles/settings.json'))
  const facts = () => (({ mode, uid, gid }) => [mode, uid, gid])(fs.statSync(target))
  const [before, names] = [facts(), files()]
  connect('claude')
  assert.match(read('dotfiles/claude.json'), /run-myelin/)
  assert.match(read('dotfiles/settings.json'), /run-myelin/)
  assert.equal(read('.claude.json.before-myelin'), '{ }')
  assert.deepEqual(facts(), before)
  undo('claude')
  assert.deepEqual([facts(), files()], [before, names])
  assert.deepEqual([read('.claude.json'), read('dotfiles/settings.json')], ['{ }', ''])
})

test('a file that cannot be edited is refused, and no file of its client changes', (t) => {
  const reasons: readonly (readonly [string | Uint8Array, RegExp])[] = [
    ['{\n  "a": 1\n  "b": 2\n}', /line 3 is not JSON/],
    ['{} {}', /line 1 is not JSON/],
    ['[]', /does not hold an object/],
    ['{"hooks": []}', /hooks is not an object/],
    ['{"permissions": {"allow": "all"}}', /permissions.allow is not a list/],
    [Buffer.from('{"a": "é"}', 'latin1'), /UTF-8/],
    [Buffer.from('{}', 'utf16le'), /UTF-8/],
    ['['.repeat(50_000), /too deep/],
    ['{}', /read-only/],
  ]
  for (const [content, reason] of reasons) {
    const { connect, put, files } = user(t)
    const path = put('.claude/settings.json', content)
    if (content === '{}') fs.chmodSync(path, 0o444)
    const { refusals, changes } = connect('claude')
    assert.match(refusals.find((one) => one.path === path)?.reason ?? '', reason)
    assert.deepEqual([changes, files()], [[], ['.claude/settings.json']])
  }
})

test('a file that was saved since it was read is not replaced', (t) => {
  const { put, read, files } = user(t)
  assert.equal(writeUserFile(put('a', 'newer'), { before: 'older', after: 'ours' }), false)
  assert.deepEqual([read('a'), files()], ['newer', ['a']])
})

test('an edit that would change anything else is refused', () => {
  for (const wrong of ['{"b": 2}', '{"a": 1, "b": 2']) {
    const document = new SettingsDocument({ ...jsonSyntax, set: () => wrong }, '{"a": 1}')
    assert.throws(() => document.set(['b'], 2), /b cannot be changed without/)
  }
})

test('the plugins call the same hooks as the command writes', async () => {
  const plugins = join(import.meta.dirname, '../../../plugins')
  const installed = { program: 'myelin', words: [], environment: {} }
  const skills = new Set<string>()
  for (const name of ['claude', 'codex']) {
    const client = codingClients.find((one) => one.name === name) as CodingClient
    const texts = editsOf(client, installed).map((edit) => edit.add(''))
    const hooks = texts.flatMap((text) =>
      text.includes('"hooks"') ? [JSON.parse(text).hooks] : [],
    )
    const file = await readFile(join(plugins, name, 'hooks/hooks.json'), 'utf8')
    assert.deepEqual(JSON.parse(file).hooks, hooks[0])
    skills.add(await readFile(join(plugins, name, 'skills/myelin/SKILL.md'), 'utf8'))
  }
  assert.equal(skills.size, 1)
})

test('the caller of a command is found behind a shell or npm', () => {
  const above = [
    { pid: 30, command: 'sh -c myelin mcp --client claude' },
    { pid: 20, command: 'npm exec myelin mcp --client claude' },
    { pid: 10, command: 'claude' },
    { pid: 5, command: 'zsh' },
  ]
  assert.equal(callerOf(above, ['mcp', '--client', 'claude'])?.pid, 10)
  assert.equal(callerOf(undefined, ['mcp']), undefined)
})
