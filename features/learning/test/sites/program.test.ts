// What counts as a training program, and its digest.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { idOf, programFault } from '../../src/feature/sites/program.ts'
import { readProgram } from '../../src/feature/sites/program-files.ts'
import { listenBeside, tokenAddresses } from '../../src/feature/sites/training-addresses.ts'

const sha256 = (bytes: string) => createHash('sha256').update(bytes).digest('hex')

test('the digest of a file, and of a folder, is what sha256sum gives', async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'myelin-program-'))
  const at = (path: string) => join(root.path, 'study', path)
  const [train, net] = ['\uFEFFimport nets.small\r\n', '# größer\n']
  for (const folder of ['nets', '__pycache__']) mkdirSync(at(folder), { recursive: true })
  writeFileSync(at('train.py'), train)
  writeFileSync(at('nets/small.py'), net)
  writeFileSync(at('__pycache__/train.pyc'), 'left out')
  assert.deepEqual(idOf(await readProgram(at('train.py'))), {
    name: 'train.py',
    digest: sha256(train),
  })
  const digest = sha256(`${sha256(net)}  nets/small.py\n${sha256(train)}  train.py\n`)
  assert.deepEqual(idOf(await readProgram(at(''))), { name: 'study', digest })
  await assert.rejects(readProgram(at('nets')), /it has no train\.py/)
  writeFileSync(at('patients.csv'), '')
  await assert.rejects(readProgram(at('')), /patients\.csv is no Python file/)
})

test('a program is refused if it leaves its folder, or could hide code from a reader', () => {
  const faultOf = (text: string, ...paths: string[]) =>
    programFault({
      name: 'study',
      files: ['train.py', ...paths].map((path) => ({ path, text })),
    }) ?? ''
  assert.equal(faultOf('# coding: utf-8\n\tpass\r\n', 'a/b.py'), '')
  for (const path of ['../x.py', '/x.py', 'a\\x.py', 'x.pth', '.x.py'])
    assert.match(faultOf('', path), /must end in \.py/, path)
  assert.match(faultOf('', 'Train.py'), /same name/)
  for (const text of ['# a\rimport os', '\u001b[2K', '# \u202e', '\0'])
    assert.match(faultOf(text), /control characters/, JSON.stringify(text))
  assert.match(faultOf('#!python\n# coding: utf-7\n'), /another encoding/)
  assert.match(faultOf('#'.repeat(128 * 1024 + 1)), /larger than 128 KiB/)
})

test('a training listens where its standing agent does, and names its public host', () => {
  const standing = ['/ip4/0.0.0.0/tcp/4001', '/ip4/0.0.0.0/udp/4001/quic-v1', '/memory/a']
  assert.deepEqual(listenBeside(standing), ['/ip4/0.0.0.0/tcp/0'])
  assert.deepEqual(tokenAddresses(['/ip4/10.0.0.1/tcp/5/p2p/id'], ['/dns4/lab.example/tcp/4001']), [
    '/dns4/lab.example/tcp/5',
    '/ip4/10.0.0.1/tcp/5',
  ])
})
