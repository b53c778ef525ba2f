// A program finds the agent of its folder without the command, unless there is a doubt.

import assert from 'node:assert/strict'
import { chmodSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { attachAgent, createAgent } from '@myelin/node'

const skip = process.platform === 'win32' && 'this system has no modes of that kind'

test('a program asks the command only if the settings or the owner of the home are in doubt', {
  skip,
}, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-plain-'))
  const before = process.cwd()
  using _back = { [Symbol.dispose]: () => process.chdir(before) }
  process.chdir(folder.path)
  process.env.MYELIN_COMMAND = join(folder.path, 'missing')
  await using agent = await createAgent({ home: '.myelin', control: true })
  const attachedId = async () => {
    await using attached = await attachAgent()
    return attached.id
  }
  const asksCommand = { code: 'NODE_CONFIGURATION', message: /"myelin door --find" has failed/ }

  assert.equal(await attachedId(), agent.id)
  writeFileSync('myelin.toml', 'home = "other"', { mode: 0o600 })
  await assert.rejects(attachedId(), asksCommand)
  writeFileSync('myelin.toml', 'name = "ann"')
  assert.equal(await attachedId(), agent.id)
  chmodSync('.myelin', 0o777)
  await assert.rejects(attachedId(), asksCommand)
})
