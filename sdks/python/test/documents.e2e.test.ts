// A Python program and one in TypeScript edit a document in a vault.
// inputs: sdks/python/tests/document_peer.py

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { openDocument } from '@myelin/vault/documents'
import { startPython } from './python-program.ts'

const hasPycrdt = spawnSync('python3', ['-c', 'import pycrdt']).status === 0

test('TypeScript and Python edit one document, and read the snapshots of each other', {
  tags: ['slow'],
  skip: !hasPycrdt && 'Python lacks pycrdt',
}, async () => {
  await using opened = new AsyncDisposableStack()
  const home = join(opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path, 'alice')
  const options = { name: 'alice', home, control: true, logger: silentLogger }
  const vault = await opened.use(await createAgent(options)).vault.open('project')
  const plan = opened.use(await openDocument(vault, 'plan'))
  const contentOf = ({ doc } = plan) => ({
    text: doc.getText('text').toString(),
    steps: doc.getArray('steps').toJSON(),
  })
  plan.doc.getText('text').insert(0, `é🦕${'x'.repeat(600_000)}`)
  await plan.snapshot()

  const python = startPython(['document_peer.py', home], opened)
  const ask = (word: string) => {
    python.tell(word)
    return python.read()
  }
  assert.deepEqual(await ask('refresh'), contentOf())
  plan.doc.getText('text').delete(3, 600_000)
  plan.doc.getArray('steps').push([{ by: 'typescript' }])
  await Promise.all([plan.save(), ask('edit')])
  await eventually(() => contentOf().steps.length === 2)
  assert.equal(contentOf().text, `é🦕 🐍${'y'.repeat(600_000)}`)
  assert.deepEqual(await ask('refresh'), contentOf())

  await ask('snapshot')
  assert.equal(vault.keys().length, 3)
  assert.deepEqual(contentOf(opened.use(await openDocument(vault, 'plan'))), contentOf())
})
