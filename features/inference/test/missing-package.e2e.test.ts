// Encrypted inference where `node-seal` is not installed: a copy of the package outside the checkout.

import assert from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { optionalParts } from '@myelin/base/optional'
import { lineModel } from '@myelin/fixtures/learning/inference-models'
import { serveEncrypted } from '@myelin/inference'
import { tableModelToFile } from '@myelin/learning/tables'
import { createAgent } from '@myelin/node'

test('without node-seal, server and client name the command that installs it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-no-seal-'))
  const own = join(import.meta.dirname, '..')
  for (const name of ['src', 'package.json'])
    cpSync(join(own, name), join(folder.path, name), { recursive: true })
  mkdirSync(join(folder.path, 'node_modules'))
  const workspaces = join(own, '../../node_modules/@myelin')
  symlinkSync(workspaces, join(folder.path, 'node_modules/@myelin'), 'junction')
  const lacking: typeof import('../src/index.ts') = await import(
    pathToFileURL(join(folder.path, 'src/index.ts')).href
  )
  const missing = {
    code: 'BASE_PACKAGE',
    kind: 'usage',
    message: 'this needs the package node-seal; run: myelin install inference',
  }
  assert.deepEqual(Object.keys(optionalParts.inference), ['node-seal'])

  const { modelServe } = await import(
    pathToFileURL(join(folder.path, 'src/feature/commands/serve.ts')).href
  )
  const file = join(folder.path, 'model.safetensors')
  writeFileSync(file, tableModelToFile(lineModel))
  const host = {
    openDaemon: () => Promise.reject({ code: 'NODE_DAEMON_ABSENT' }),
    runService: () => assert.fail('the command has started an agent'),
  }
  const line = { operands: { file }, options: { encrypted: true } }
  await assert.rejects(modelServe().execute(line, { host }), missing)

  await using bob = await createAgent({ name: 'bob', listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using ann = await createAgent({ name: 'ann' })
  await ann.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  await assert.rejects(lacking.serveEncrypted(bob, lineModel), missing)
  await using _service = await serveEncrypted(bob, lineModel)
  await assert.rejects(lacking.askEncrypted(ann, 'bob', [{ x0: 2, x1: 0.5 }]), missing)
})
