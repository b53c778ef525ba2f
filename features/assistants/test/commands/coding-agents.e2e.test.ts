// `myelin mcp` and `myelin hook` as coding agents start them, and the real clients where they are installed.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { callAgent } from '@myelin/daemon/control/call'
import { McpProgram } from '@myelin/fixtures/assistants/mcp-program'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { Machine, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'

/** A user with an empty home. The agent in the background ends with the test. */
async function user(t: TestContext) {
  const home = await mkdtemp(join(tmpdir(), 'myelin-user-'))
  const environment = {
    HOME: home,
    XDG_DATA_HOME: join(home, 'data'),
    MYELIN_LISTEN: '/ip4/127.0.0.1/tcp/0',
    // As in a session of Claude Code that a person has open.
    CLAUDE_CODE_SESSION_ATTENDED: '1',
    MYELIN_UDP__MULTICAST_INTERFACE: '127.0.0.1',
  }
  const host = join(environment.XDG_DATA_HOME, 'myelin/agents/host')
  t.after(async () => {
    const status = await callAgent(host, 'status', {}).catch(() => undefined)
    if (status !== undefined) process.kill(status.pid, 'SIGKILL')
    await rm(home, { recursive: true, force: true, maxRetries: 5 })
  })
  const cwd = join(home, 'shop')
  await mkdir(cwd)
  return {
    home,
    environment,
    start: (client: string) => McpProgram.start({ words: ['--client', client], cwd, environment }),
    hook: (event: string, client: string, input: object = {}) =>
      runMyelin(['hook', event, '--client', client], {
        cwd,
        environment,
        input: JSON.stringify({ cwd, ...input }),
      }),
  }
}

test('a hook tells its own session of a letter, once', async (t) => {
  const { start, hook } = await user(t)
  const idle = await hook('prompt', 'claude')
  assert.deepEqual([idle.code, idle.stdout], [0, ''], 'without an agent it says nothing')
  await using author = await start('codex')
  await using _reader = await start('claude')
  await eventually(async () => (await author.tool('who')).includes('claude-shop'))
  assert.equal((await hook('tool', 'claude')).stdout, '', 'no news costs no tokens')

  await author.tool('send', { to: 'claude-shop', text: 'The build is red.' })
  assert.equal((await hook('stop', 'codex')).stdout, '', 'the letter is not for this session')
  assert.equal((await hook('tool', 'claude', { tool_name: 'mcp__myelin__who' })).stdout, '')
  assert.equal((await hook('tool', 'claude', { agent_id: 'a1' })).stdout, '')
  const { stdout } = await hook('tool', 'claude')
  const { hookEventName, additionalContext } = JSON.parse(stdout).hookSpecificOutput
  assert.equal(hookEventName, 'PostToolUse')
  assert.match(additionalContext, /^1 unread letter, new from codex-shop@\S+\. The tool "inbox"/)
  assert.equal((await hook('tool', 'claude')).stdout, '')
})

test('a letter is announced again until a client has taken the notice', {
  tags: ['slow'],
}, async (t) => {
  const { start, hook } = await user(t)
  await using author = await start('cursor')
  await using reader = await start('codex')
  await eventually(async () => (await author.tool('who')).includes('codex-shop'))
  await author.tool('send', { to: 'codex-shop', text: 'The build is red.' })
  await reader.tool('send', { to: 'cursor-shop', text: 'The build is green.' })
  await hook('prompt', 'cursor')
  assert.match((await hook('tool', 'cursor')).stdout, /1 unread letter/)
  // No Codex has this thread, so "codex queue" fails.
  assert.equal((await hook('wake', 'codex', { session_id: 'none' })).code, 0)
  assert.match((await hook('tool', 'codex')).stdout, /1 unread letter/)
  assert.equal((await hook('tool', 'codex')).stdout, '')
})

test('a waiting hook wakes its session, and gives way to a later one', {
  tags: ['slow'],
}, async (t) => {
  const { start, hook } = await user(t)
  await using author = await start('codex')
  const reader = await start('claude')
  t.after(() => reader[Symbol.asyncDispose]())
  await eventually(async () => (await author.tool('who')).includes('claude-shop'))
  const first = hook('wake', 'claude')
  const second = hook('wake', 'claude')
  const earlier = await Promise.race([first, second])
  assert.deepEqual([earlier.code, earlier.stderr], [0, ''])
  await author.tool('send', { to: 'claude-shop', text: 'The build is red.' })
  const ends = await Promise.all([first, second])
  const woken = ends.find(({ code }) => code === 2)
  assert.match(woken?.stderr ?? '', /^1 unread letter/)

  const last = hook('wake', 'claude')
  await reader[Symbol.asyncDispose]()
  assert.equal((await last).code, 0, 'it ends with its session')
})

test('the command sets up a client, sends a letter, and leaves no trace when it is undone', async (t) => {
  const { home, environment } = await user(t)
  const connect = (...words: string[]) => runMyelin(['connect', ...words], { environment })
  const dry = await connect('claude', '--dry-run')
  assert.match(dry.stderr, /\+ .*mcpServers/)
  assert.ok(!existsSync(join(home, '.claude.json')))
  assert.equal((await connect('claude')).code, 1, 'nobody could be asked')
  const { code, stdout, stderr } = await connect('claude', '--yes')
  assert.equal(code, 0, stderr)
  assert.match(stdout, /^A test letter arrived after \d+ ms\.\nClaude Code: messages wake it$/m)
  assert.doesNotMatch(stdout + stderr, /myelin-mesh-/, 'a key is shown in a terminal only')
  const undone = await connect('--undo', '--yes')
  assert.equal(undone.code, 0, undone.stderr)
  assert.ok(!existsSync(join(home, '.claude.json')))
})

for (const client of ['claude', 'claude -p', 'codex', 'copilot', 'gemini', 'opencode'])
  test(`a letter reaches a model in ${client}`, { skip: skipWithout(client) }, async (t) => {
    const { home } = await user(t)
    const machine = new Machine(`myelin-${process.pid}-${client.replace(' ', '')}`)
    t.after(() => machine.close())
    const trial = join(import.meta.dirname, './client-trial.ts')
    const words = ['--conditions=@myelin/source', trial, client]
    await rm(join(home, 'shop'), { recursive: true })
    const { PATH, JOINED_COMMAND, MYELIN_COMMAND } = process.env
    const env = { PATH, HOME: home, JOINED_COMMAND, MYELIN_COMMAND }
    const stdout = machine.run(process.execPath, words, '', { cwd: home, env })
    assert.match(stdout, new RegExp(`${client}: a letter`))
  })

function skipWithout(client: string): string | false {
  const [name = '', option] = client.split(' ')
  const needsTerminal = /claude|codex/.test(name) && option === undefined
  const programs = needsTerminal ? [name, 'tmux'] : [name]
  const folders = (process.env.PATH ?? '').split(delimiter)
  const missing = programs.find((one) => !folders.some((folder) => existsSync(join(folder, one))))
  return missing === undefined ? skipWithoutNamespaces : `${missing} is not installed`
}
