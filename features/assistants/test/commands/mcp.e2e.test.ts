import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { McpProgram } from '@myelin/fixtures/assistants/mcp-program'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { verifies } from '@myelin/testkit'

/** An agent in a home of its own, which listens nowhere. */
async function machine(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-mcp-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const home = join(folder, 'home')
  const made = await runMyelin(['init', '--home', home, '--name', 'laptop'], { cwd: folder })
  assert.equal(made.code, 0, made.stderr)
  const start = async () => {
    const agent = startMyelin(['up', '--home', home], { cwd: folder })
    await agent.line(/agent-started/)
    return agent
  }
  const join2 = (client: string, environment = {}) =>
    McpProgram.start({ words: ['--home', home, '--client', client], cwd: folder, environment })
  return { start, join: join2, home }
}

const idOf = (text: string) => /\b[0-9a-f]{8}\b/.exec(text)?.[0] ?? ''

test('two coding agents write to each other over MCP', async (t) => {
  verifies('R286')
  const { start, join: open } = await machine(t)
  await using _agent = await start()
  await using author = await open('claude')
  await using reviewer = await open('codex', { MYELIN_CHANNEL: '1' })
  const listed = await author.ask('tools/list')
  const tools = listed.result?.tools as { readonly name: string }[]
  assert.deepEqual(
    tools.map(({ name }) => name),
    ['who', 'send', 'inbox', 'read', 'wait', 'lease', 'ask_human', 'status'],
  )
  const who = (await author.call('who')).text
  const address = /^(codex\S+)/m.exec(who)?.[1] as string
  assert.match((await author.call('send', { to: address, text: 'Please look.' })).text, /stored/)
  assert.match((await reviewer.call('wait', { seconds: 20 })).text, /claude\S+ .*: Please look\./)
  const id = idOf((await reviewer.call('inbox')).text)
  assert.match((await reviewer.call('read', { ids: [id] })).text, /^Letter .*\n\| Please look\.$/)
  assert.match((await reviewer.call('inbox')).text, /No unread letters/)
  // A client that takes events was told once, without the text.
  const told = reviewer.heard.filter(({ method }) => method === 'notifications/claude/channel')
  assert.equal(told.length, 1)
  assert.doesNotMatch(JSON.stringify(told), /Please look/)
  const events = await author.ask('resources/read', { uri: 'myelin://network/events' })
  const [content] = (events.result?.contents ?? []) as { readonly text: string }[]
  assert.ok(Array.isArray(JSON.parse(content?.text ?? '').events))
})

test('a restart of the agent interrupts no conversation and doubles no letter', async (t) => {
  const { start, join: open } = await machine(t)
  const first = await start()
  await using author = await open('claude')
  await using reviewer = await open('codex')
  const to = /^(codex\S+)/m.exec((await author.call('who')).text)?.[1] as string
  first.kill('SIGKILL')
  await first.exit
  const sending = author.call('send', { to, text: 'After the restart.' })
  await using _second = await start()
  assert.match((await sending).text, /stored/)
  const inbox = (await reviewer.call('inbox')).text
  assert.equal(inbox.match(/After the restart/g)?.length, 1)
})

test('bad input is answered, and the conversation goes on', async (t) => {
  const { start, join: open } = await machine(t)
  await using _agent = await start()
  await using program = await open('claude')
  program.write('{"jsonrpc":')
  program.write('[]')
  program.write({ jsonrpc: '2.0', id: 'x', method: 'no/such/method' })
  const unknown = await program.call('send', { to: 'nobody@nowhere', text: 'Hello' })
  assert.deepEqual(
    [unknown.isError, /there is no "nobody@nowhere"/.test(unknown.text)],
    [true, true],
  )
  const huge = await program.call('send', { to: 'human', text: 'x'.repeat(200_000) })
  assert.deepEqual([huge.isError, /131072 bytes/.test(huge.text)], [true, true])
  const wrong = await program.ask('tools/call', { name: 'send', arguments: { txt: 1 } })
  assert.match(JSON.stringify(wrong), /text/)
  assert.match((await program.call('status')).text, /^You are claude/)
  const codes = program.heard.flatMap(({ error }) => error?.code ?? [])
  assert.deepEqual(codes.sort(), [-32700, -32601, -32600].sort())
})
