// Follows the manual on two machines with the packed package, from "Getting started" to a framework. Then
// every process is killed, and only the commands of the services start again.

import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { delimiter, join } from 'node:path'
import { after, test } from 'node:test'
import { until } from '@myelin/fixtures/duties/machine'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { Installation } from '@myelin/fixtures/samples/installation'
import { readPage, root } from '@myelin/fixtures/samples/pages'
import { isStatedOutput, samplesOf } from '@myelin/fixtures/samples/sample'
import {
  mcpPrograms,
  referenceServer,
  skipWithoutMcpPrograms,
} from '@myelin/fixtures/shares/mcp-programs'
import { type Printed, Terminal } from './samples/terminal.ts'

const options = { tags: ['slow'], skip: skipWithoutNamespaces || skipWithoutMcpPrograms }
const installation = await Installation.open({ hasOptional: false })
after(() => installation[Symbol.asyncDispose]())
const sample = samplesOf(readPage('docs/frameworks/ai-sdk.md'))[0]!
const says = (text: string) => (printed: Printed) =>
  (printed.stdout + printed.stderr).includes(text)
const modelServer = `require('http').createServer((_, response) => response.end('model'))
  .listen(11434, '127.0.0.1', () => console.log('ready'))`

/** Its `systemctl` does nothing. `boot` starts the installed units as systemd would. */
function computer(lan: Networks, name: string, address: string) {
  const { namespace } = lan.machine(name, { lan: address })
  const terminal = new Terminal(installation, ['ip', 'netns', 'exec', namespace])
  const { environment, folder } = terminal
  const [programs, units] = ['bin', '.config/systemd/user'].map((one) =>
    join(environment.HOME!, one),
  )
  fs.mkdirSync(programs!)
  fs.writeFileSync(join(programs!, 'systemctl'), '#!/bin/sh\n', { mode: 0o755 })
  environment.PATH = programs + delimiter + environment.PATH
  const words = (line: string) => `myelin ${line}`.split(' ')
  const type = async (line: string, ...more: string[]) =>
    (await terminal.run([...words(line), ...more])).stdout
  const boot = async () => {
    // A worker comes before its agent, which is the harder order.
    for (const unit of fs.readdirSync(units!).sort((a, b) => b.length - a.length)) {
      const text = fs.readFileSync(join(units!, unit), 'utf8')
      const values = (key: string) =>
        [...text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value]) => value!)
      const unquoted = (line: string) =>
        line.match(/"(?:[^"\\]|\\.)*"/g)!.map((one) => JSON.parse(one))
      const variables = [
        `HOME=${environment.HOME}`,
        'PATH=/usr/bin:/bin',
        ...values('Environment').flatMap(unquoted),
      ]
      const start = ['env', '-i', '-C', values('WorkingDirectory')[0]!, ...variables]
      const shell = ['sh', '-c', `umask ${values('UMask')}; echo started; exec "$@"`, 'sh']
      await terminal.run(
        [...start, ...shell, ...unquoted(values('ExecStart')[0]!)],
        says('started'),
      )
    }
    await until(async () => assert.ok(JSON.parse(await type('peers --json'))))
  }
  const up = (line: string) => terminal.run(words(line), says('agent-started'))
  return { terminal, folder, type, up, boot, [Symbol.asyncDispose]: () => terminal.killAll() }
}
type Computer = ReturnType<typeof computer>

const meetings = {
  '--mesh': async (alice: Computer, bob: Computer) => {
    await alice.up('up --mesh --name alice')
    await bob.type(`mesh use ${/myelin-mesh-[\w-]+/.exec(await alice.type('mesh key'))}`)
    await bob.type('send alice', 'hello from here')
    await bob.up('up --mesh --name bob')
  },
  invitations: async (alice: Computer, bob: Computer) => {
    await alice.type('init --name alice --listen /ip4/0.0.0.0/tcp/4001')
    await alice.up('up')
    await bob.type('init --name bob')
    await bob.type(`join ${(await alice.type('invite')).trim()}`)
    await bob.type('send alice', 'hello from here')
    await bob.up('up')
  },
}

for (const [way, meet] of Object.entries(meetings))
  test(`with ${way}, everything is back after a reboot with nothing typed`, options, async () => {
    await using lan = new Networks('lan')
    await using alice = computer(lan, 'alice', '10.33.3.1')
    await using bob = computer(lan, 'bob', '10.33.3.2')
    await meet(alice, bob)
    await until(() => bob.type('request alice ping'))
    await alice.type(
      'mcp share tools --to bob --tool get-sum --store --',
      ...referenceServer('everything'),
    )
    await alice.type('port share ollama 11434 --to bob --store')
    await alice.type('file receive incoming --from bob --quota 20MB --store')
    await bob.type('port use alice/ollama --port 11434 --store')
    for (const one of [alice, bob]) await one.type('service install')
    await alice.type('service install --work review -- sed', 's/^/Approved: /')
    await alice.terminal.run(
      ['myelin', 'work', 'review', '--', 'sed', 's/^/Approved: /'],
      says('review'),
    )

    fs.copyFileSync(
      join(root, 'lab/fixtures/shares/test-models/ai_sdk_model.mjs'),
      join(bob.folder, 'model.mjs'),
    )
    fs.symlinkSync(mcpPrograms.modules, join(bob.folder, 'node_modules'))
    fs.writeFileSync(join(bob.folder, 'sample.mjs'), sample.code)
    const serveModel = () =>
      alice.terminal.run([process.execPath, '-e', modelServer], says('ready'))
    const useAll = async (word: string) => {
      const fetching = `fetch('http://127.0.0.1:11434').then(async (one) => console.log(await one.text()))`
      assert.equal((await bob.terminal.run([process.execPath, '-e', fetching])).stdout, 'model\n')
      assert.match(await bob.type('offers alice'), /files +inbox[\s\S]*/)
      fs.writeFileSync(join(bob.folder, 'note'), word)
      const { folder } = JSON.parse(await bob.type('file send alice note --json'))
      assert.equal(fs.readFileSync(join(alice.folder, 'incoming', folder, 'note'), 'utf8'), word)
      assert.equal(
        (await bob.type(`job submit review ${word} --at alice --wait`)).trim(),
        `Approved: ${word}`,
      )
      const { stdout, stderr } = await bob.terminal.run([process.execPath, 'sample.mjs'])
      assert.ok(isStatedOutput(sample, stdout), stdout + stderr)
    }
    const ids = () =>
      Promise.all(
        [alice, bob].map(async (one) => /12D3\w+/.exec(await one.type('peers --json'))![0]),
      )
    await serveModel()
    await useAll('first')
    const before = await ids()

    for (const [first, second] of [
      [alice, bob],
      [bob, alice],
    ] as const) {
      await Promise.all([alice.terminal.killAll(), bob.terminal.killAll()])
      await serveModel()
      await first.boot()
      await second.boot()
      await useAll(first === alice ? 'second' : 'third')
      assert.deepEqual(await ids(), before)
    }
  })
