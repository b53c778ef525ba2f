// The recipe of docs/guides/networks/large-meshes.md with the command, over TCP.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'

test('commands find members through a hub, also those of an agent that has never run', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'myelin-large-'))
  t.after(() => rm(root, { recursive: true, force: true }))
  const environment = { XDG_DATA_HOME: join(root, 'data') }
  const member = async (name: string, hubs: readonly string[]) => {
    const place = { cwd: join(root, name), environment }
    await mkdir(place.cwd)
    assert.equal((await runMyelin(['init', name], place)).code, 0)
    const settings = [
      `name = "${name}"\nlisten = ["/ip4/127.0.0.1/tcp/0"]`,
      '[mesh]\nisOn = true\nview = "bounded"\nadmission = "accept"',
      `[discovery]\nuse = ["bootstrap"]\nbootstrap = ${JSON.stringify(hubs)}`,
    ]
    await writeFile(join(place.cwd, 'myelin.toml'), settings.join('\n'))
    return {
      run: (...words: string[]) => runMyelin(words, place),
      start: (...words: string[]) => startMyelin(words, place),
    }
  }
  await using hub = (await member('hub', [])).start('up')
  const address = /\/ip4\S+/.exec(await hub.line(/^address .*\/ip4/))?.[0] ?? assert.fail()
  const [ann, bob] = [await member('ann', [address]), await member('bob', [address])]
  await using running = bob.start('up')
  await running.line(/^address /)
  const ping = await ann.run('request', 'bob', 'echo', 'hello')
  assert.equal(ping.code, 0, ping.stderr)
  assert.match((await bob.run('status')).stdout, /neighbours in the mesh: [12]/)
  assert.equal((await bob.run('explain', 'hub')).code, 0)

  await using sending = bob.start('send', 'nobody', 'hello', '--receipt', 'stored')
  await sending.line(/once nobody is found, the mail is stored/)
  sending.kill('SIGINT')
  await sending.line(/lists no mail for nobody/)
  assert.ok(!sending.lines.some((line) => line.startsWith('the mail is stored')))
})
