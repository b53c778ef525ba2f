// The command under the known rules of macOS, which macos-rules.ts imposes. Each test has a machine
// with nothing but a loopback interface, and a user whose home is deep and has a space.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type TestContext, test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { Machine, skipWithoutNamespaces as skip } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'
import type { Finding } from '../src/doctor/finding.ts'

const rules = `--import=${import.meta.resolve('./macos-rules.ts')}`

function mac(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-mac-'))
  const machine = new Machine(`myelin-${process.pid}-mac`)
  t.after(async () => {
    await machine.close()
    rmSync(folder, { recursive: true, force: true })
  })
  const cwd = join(folder, 'Users', `Ann Lee${'-deep'.repeat(12)}`)
  mkdirSync(cwd, { recursive: true })
  const { PATH, NODE_COMPILE_CACHE } = process.env
  const env = { PATH, NODE_COMPILE_CACHE, HOME: cwd, MACOS_VOLUME: folder, NODE_OPTIONS: rules }
  const run = (words: string, input = '') =>
    machine.run(commandProgram, [...commandWords, ...words.split(' ')], input, { cwd, env })
  const start = (...words: string[]) => {
    const child = machine.steer(commandProgram, [...commandWords, ...words], { cwd, env })
    const lines: string[] = []
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => lines.push(line))
    const line = (pattern: RegExp) =>
      eventually(() => lines.find((one) => pattern.test(one)), { what: `${pattern}` }).catch(
        (cause) => assert.fail(`${cause.message}:\n${lines.join('\n')}`),
      )
    return { child, line }
  }
  return { cwd, env, machine, run, start }
}

test('agents find each other by multicast, and doctor and down reach them', { skip }, async (t) => {
  const { run, start } = mac(t)
  const agents = ['one', 'two'].map((name) => start('up', '--mesh', '--name', name))
  for (const { line } of agents) await line(/peer-connected/)
  const { findings } = JSON.parse(run('doctor --json')) as { findings: Finding[] }
  const found = (about: string) => findings.find((one) => one.about === about)
  assert.equal(found('multicast')?.state, 'ok')
  assert.match(found('home')?.says ?? '', /Library\/Application Support\/myelin/)
  const exits = agents.map(({ child }) => once(child, 'exit'))
  run('down --all')
  for (const [code] of await Promise.all(exits)) assert.equal(code, 0)
})

test('a hook finds the assistant of its session without /proc', { skip }, async (t) => {
  const { cwd, run, start } = mac(t)
  const home = join(cwd, 'agent')
  await start('up', '--mesh', '--home', home).line(/^address/)
  const session = async (name: string, client: string) => {
    const { child, line } = start('mcp', '--home', home, '--name', name, '--client', client)
    let id = 0
    const call = (method: string, params: object) => {
      id += 1
      child.stdin.write(`${JSON.stringify({ jsonrpc: '2.0', id, method, params })}\n`)
      return line(new RegExp(`"id":${id}\\b`))
    }
    const clientInfo = { name: client, version: '1' }
    await call('initialize', { protocolVersion: '2025-11-25', capabilities: {}, clientInfo })
    await call('tools/call', { name: 'who', arguments: {} })
    return call
  }
  const [writer] = await Promise.all([session('writer', 'codex'), session('reader', 'claude')])
  const letter = { name: 'send', arguments: { to: 'reader', text: 'hello' } }
  assert.doesNotMatch(await writer('tools/call', letter), /isError/)
  // In another folder, only the common ancestor leads to the session.
  const input = JSON.stringify({ cwd: tmpdir(), prompt: 'go on' })
  await eventually(() =>
    run('hook prompt --client claude --home agent', input).includes('1 unread'),
  )
})

test('a key is not taken for one whose name differs in case', { skip }, (t) => {
  const { run } = mac(t)
  run('keys generate root')
  assert.throws(() => run('keys generate Root'), /file system takes .*Root.* for .*root/)
  assert.throws(() => run('keys remove Root --yes'))
  assert.match(run('keys show root'), /PUBLIC KEY/)
})

test('workers are one by default, and more are refused with the reason', { skip }, (t) => {
  const { machine, env } = mac(t)
  const program = `
    import { startAgentWorkers } from '@myelin/node'
    const module = new URL('data:text/javascript,export const setup = () => {}')
    const options = { module, listen: ['/ip4/127.0.0.1/tcp/0'] }
    await using one = await startAgentWorkers(options)
    console.log(one.count, await startAgentWorkers({ ...options, workers: 2 }).catch(String))`
  const file = join(env.HOME, 'program.mjs')
  writeFileSync(file, program.replace('@myelin/node', import.meta.resolve('@myelin/node')))
  const printed = machine.run(process.execPath, ['--conditions=@myelin/source', file], '', { env })
  assert.match(printed, /^1 .*workers cannot share a port on darwin/)
})
