// The official clients get the same answers through two routers as from a server of their own machine.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { type Machine, Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { internet, publicMachine, site } from '@myelin/fixtures/networks/routers'
import { python } from '@myelin/fixtures/samples/python'
import {
  mcpPrograms,
  referenceServer,
  skipWithoutMcpPrograms,
} from '@myelin/fixtures/shares/mcp-programs'
import { MeshKey } from '@myelin/identity'
import { eventually } from '@myelin/testkit'

const trial = (name: string) => resolve(import.meta.dirname, '../trials/shares', name)
const node = [process.execPath, '--conditions=@myelin/source']
const clients = { TypeScript: [...node, trial('client.ts')], Python: [python, trial('client.py')] }

describe('tool servers behind NAT', {
  skip: skipWithoutNamespaces || skipWithoutMcpPrograms,
}, () => {
  const opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-tools-'))
  const notes = join(folder, 'notes')
  const myelin = (home: string, line: string) => [
    commandProgram,
    ...commandWords,
    ...line.split(' '),
    '--home',
    join(folder, home),
  ]
  const env = {
    PATH: process.env.PATH,
    XDG_DATA_HOME: folder,
    MYELIN_PASSPHRASE: 'open sesame, please',
  }
  let [east, west] = [] as unknown as [Machine, Machine]

  const everything = {
    command: referenceServer('everything'),
    calls: [
      ['echo', { message: `é\u2028${'x'.repeat(100_000)}` }],
      ['get-sum', { a: 0.1, b: 1e21 }],
      ['get-sum', { a: 'wrong' }],
      ['get-tiny-image', {}],
      ['get-annotated-message', { messageType: 'error', includeImage: true }],
      ['get-structured-content', { location: 'Chicago' }],
      ['get-resource-links', { count: 2 }],
      ['trigger-sampling-request', { prompt: 'The capital of France?' }],
      ['trigger-elicitation-request', {}],
      ['missing', {}],
    ],
    long: ['trigger-long-running-operation', { duration: 2, steps: 4 }],
    has: /^\["2025-11-25".*Paris.*Ada.*"progress"/s,
  }
  const rounds = 'elicitation sampling list_roots request_state multiple_inputs multi_round'
  const modern = {
    command: [...node, trial('modern-server.ts')],
    calls: [
      ...['multiple_content_types', 'error_handling', 'missing'],
      ...rounds.split(' ').map((name) => `input_required_result_${name}`),
    ].map((name) => [`test_${name}`, {}]),
    long: ['test_tool_with_progress', {}],
    has: /^\["2026-07-28".*Hello, Ada.*Paris.*Roots: [^"]*notes".*state-ok.*"progress"/,
  }
  const filesystem = {
    command: referenceServer('filesystem', notes),
    calls: [
      ['write_file', { path: join(notes, 'a.txt'), content: 'Grüße\r\n' }],
      ['read_text_file', { path: join(notes, 'a.txt') }],
      ['directory_tree', { path: notes }],
      ['read_text_file', { path: join(folder, 'outside') }],
      ['list_allowed_directories', {}],
    ],
    has: /Grüße.*Access denied/,
  }
  const plans = {
    everything,
    filesystem,
    modern,
    'everything-url': everything,
    'modern-url': modern,
  }

  /** Resolves with what matches in its output. */
  async function start(machine: Machine, [program = '', ...words]: string[], ready: RegExp) {
    const { stdout, stderr } = machine.start(program, words, { cwd: folder, env })
    let said = ''
    for (const output of [stdout, stderr]) output.on('data', (chunk) => (said += chunk))
    return (
      await eventually(() => ready.exec(said), { withinMs: 60_000 }).catch(() => assert.fail(said))
    )[0]
  }

  async function talk(
    machine: Machine,
    [program = '', ...words]: string[],
    plan: object,
    root: string,
  ) {
    const roots = [{ uri: `file://${root}`, name: 'notes' }]
    const options = { env: { ...process.env, PYTHONPATH: mcpPrograms.python }, timeout: 120_000 }
    const child = machine.start(program, [...words, JSON.stringify({ ...plan, roots })], options)
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)])
    assert.ok(stdout, stderr)
    return JSON.parse(stdout)
  }

  after(() => opened.disposeAsync())
  before(async () => {
    opened.defer(() => rmSync(folder, { recursive: true, force: true }))
    const networks = opened.use(new Networks('public', 'east', 'west'))
    mkdirSync(notes)
    writeFileSync(join(folder, 'outside'), 'not shared')
    writeFileSync(join(folder, 'key'), MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
    const up = (name: string, more: string) =>
      myelin(name, `up --mesh --mesh-key key --name ${name} ${more}`)
    const hub = up('hub', `--listen /ip4/${internet}.100/tcp/4001`)
    const address = await start(
      publicMachine(networks, 'hub', 100),
      hub,
      /\/ip4[^"\s]+\/p2p\/\w{52}/,
    )
    east = site(networks, 'east', 1, 'port-restricted').machine
    west = site(networks, 'west', 2, 'symmetric-sequential').machine
    await Promise.all(
      Object.entries({ east, west }).map(([name, machine]) =>
        start(machine, up(name, `--peer ${address}`), /peer-connected.*punched/),
      ),
    )
    await start(east, referenceServer('everything', 'streamableHttp'), /listening/)
    await start(east, [...modern.command, '3002'], /listening/)
    for (const [name, plan] of Object.entries(plans)) {
      const url = `http://127.0.0.1:${plan === modern ? 3002 : 3001}/mcp`
      const server = name.endsWith('-url') ? ['--url', url] : ['--', ...plan.command]
      const roots = plan === filesystem ? [] : ['--root', notes]
      await start(
        east,
        [...myelin('east', `mcp share ${name} --to west`), ...roots, ...server],
        /sharing/,
      )
    }
  })

  for (const [language, client] of Object.entries(clients))
    for (const [name, plan] of Object.entries(plans))
      test(`${language} gets the same from ${name}, although it claims / as its root`, async () => {
        const local = await talk(east, client, plan, notes)
        const remote = await talk(
          west,
          client,
          { ...plan, command: myelin('west', `mcp use east/${name}`) },
          '/',
        )
        assert.deepEqual(remote, local)
        assert.ok(
          plan.has.test(JSON.stringify(remote)),
          JSON.stringify([remote[0], remote.slice(-12)]),
        )
      })

  test('without the share, that root widens the filesystem server', async () => {
    assert.match(
      JSON.stringify(await talk(east, clients.TypeScript, filesystem, '/')),
      /not shared/,
    )
  })

  test('get-env shows no variable of the agent', async () => {
    const plan = { command: myelin('west', 'mcp use east/everything'), calls: [['get-env', {}]] }
    const { content } = (await talk(west, clients.TypeScript, plan, '/')).at(-1)
    assert.deepEqual(Object.keys(JSON.parse(content[0].text)), ['PATH', '_MYELIN_COMMAND'])
  })
})
