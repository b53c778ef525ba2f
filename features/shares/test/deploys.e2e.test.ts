// Stored shares whose folder is a link that each deploy moves.

import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import { puppetCommand } from '@myelin/fixtures/shares/line-client'
import { pair } from './machines.ts'

test('stored shares follow their link, and say when it leads nowhere', {
  tags: ['slow'],
}, async () => {
  await using scene = await pair()
  const { ann, bob } = scene
  const current = join(ann.folder, 'current')
  const deploy = (name: string) => {
    const release = join(fs.realpathSync(ann.folder), name)
    for (const folder of ['inbox', 'root']) fs.mkdirSync(join(release, folder), { recursive: true })
    fs.rmSync(current, { force: true })
    fs.symlinkSync(release, current)
    return release
  }
  const store = async (line: string, ...more: string[]) => {
    const words = [...line.split(' '), '--store', '--home', ann.home, ...more]
    await using command = startMyelin(words, { cwd: current, environment: { PWD: current } })
    assert.equal(await command.exit, 0)
  }
  const first = deploy('release-1')
  await store('mcp share it --to bob --root root', '--', ...puppetCommand)
  await store('file receive inbox --from bob --quota 1MB')

  const second = deploy('release-2')
  fs.rmSync(first, { recursive: true })
  const client = scene.use()
  await client.initialize()
  assert.equal((await client.tool('seen')).folder, second)
  fs.writeFileSync(join(bob.folder, 'note'), 'text')
  await bob.ok('file', 'send', 'ann', 'note')
  assert.equal(fs.globSync('inbox/*/note', { cwd: second }).length, 1)

  fs.rmdirSync(join(second, 'root'))
  fs.symlinkSync(ann.home, join(second, 'root'))
  assert.match(JSON.stringify(await scene.use().initialize()), /leads to a folder with secrets/)

  fs.rmSync(second, { recursive: true })
  assert.match(JSON.stringify(await scene.use().initialize()), /folder of the share is missing/)
  const { shares } = JSON.parse(await ann.ok('share', 'list', '--json'))
  for (const { state, problem } of shares)
    assert.match(`${state}: ${problem}`, /^waiting: the folder of the share is missing: .*current/)
})
