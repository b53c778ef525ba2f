// Agents as a user starts them, behind routers in network namespaces. `npm run lab -- nat` tries all kinds.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { type Machine, Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { internet, publicMachine, site } from '@myelin/fixtures/networks/routers'
import { MeshKey } from '@myelin/identity'
import { verifies } from '@myelin/testkit'

test('two agents behind routers get a direct session, and explain and doctor say how', {
  skip: skipWithoutNamespaces,
}, async (t) => {
  verifies('R278', 'R279', 'R282')
  const folder = await mkdtemp(join(tmpdir(), 'myelin-nat-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  await using networks = new Networks('public', 'east', 'west')
  const keyFile = join(folder, 'key')
  await writeFile(keyFile, MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
  const up = async (name: string, machine: Machine, ...more: string[]) => {
    const home = join(folder, name)
    await mkdir(home, { mode: 0o700 })
    const words = ['up', '--mesh', '--mesh-key', keyFile, '--home', home, '--name', name, ...more]
    const env = { PATH: process.env.PATH, XDG_DATA_HOME: home }
    const child = machine.start(commandProgram, [...commandWords, ...words], { cwd: folder, env })
    const errors = text(child.stderr)
    const lines = createInterface({ input: child.stdout })
    return (pattern: RegExp) =>
      new Promise<string>((resolve, reject) => {
        lines.on('line', (line) => pattern.test(line) && resolve(line))
        void errors.then((said) => reject(new Error(`${name} has ended: ${said}`)))
        setTimeout(() => reject(new Error(`${name} has not said ${pattern}`)), 60_000).unref()
      })
  }
  const listen = `/ip4/${internet}.100/tcp/4001`
  const hub = await up('hub', publicMachine(networks, 'hub', 100), '--listen', listen)
  const [address = ''] = /\/ip4[^"]+/.exec(await hub(/agent-started/)) ?? []
  const homes = [
    ['east', site(networks, 'east', 1, 'port-restricted')],
    ['west', site(networks, 'west', 2, 'symmetric-sequential')],
  ] as const
  await Promise.all(
    homes.map(async ([name, { machine }]) => {
      const line = await up(name, machine, '--peer', address)
      await line(/peer-connected.*punched/)
    }),
  )
  const ask = (name: string, ...words: string[]) =>
    runMyelin([...words, '--home', join(folder, name)], { cwd: folder })
  const [explained, examined] = await Promise.all([
    ask('east', 'explain', 'west'),
    ask('west', 'doctor'),
  ])
  assert.match(explained.stdout, /\/ip4\/11\.0\.0\.2\/udp\/30\d{3} +in use .*a hole through/)
  assert.match(explained.stdout, /NAT of this agent: port-restricted: hub sees .* 11\.0\.0\.1,/)
  assert.match(explained.stdout, /Hole punching: the agents met at a predicted port/)
  assert.match(examined.stdout, /ok +NAT +symmetric: hub sees .* with the next port/)
})
