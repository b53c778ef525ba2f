// Transfers between whole agents, with senders that stop or lie.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname, join, posix, win32 } from 'node:path'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { eventually, skipWithoutTool } from '@myelin/testkit'
import * as fc from 'fast-check'
import { type Entry, pathCheck, writeManifest } from '../src/files/manifest.ts'
import { sendFiles } from '../src/files/send-files.ts'
import { listSource } from '../src/files/source-files.ts'
import { openShare, readLine } from '../src/protocol.ts'
import { shareScene } from './scene.ts'

const { signal } = new AbortController()
const mib = 2 ** 20

async function fileScene(quotaBytes = 1e9) {
  const scene = await shareScene({ hasHome: true })
  const folder = join(scene.root, 'in')
  const share = await scene.share('share-folder', { folder, quotaBytes })
  const open = () =>
    openShare(
      { fabric: (scene.bob as Loose).fabric, clock },
      { peer: scene.ann.id, kind: 'files', name: 'it' },
      signal,
    )
  const idle = () =>
    eventually(async () => /connections: 0/.test(JSON.stringify(await scene.ann.features.health())))
  return {
    ...scene,
    folder,
    events: share.events,
    open,
    transfers: () => fs.readdirSync(folder).filter((name) => name !== '.myelin-partial'),
    partials: () => fs.globSync(join(folder, '.myelin-partial/*/[0-9]*')).sort(),
    write(name: string, content: string | Buffer, mode = 0o644) {
      const path = join(scene.root, name)
      fs.mkdirSync(dirname(path), { recursive: true })
      fs.writeFileSync(path, content, { mode })
      return path
    },
    async send(name: string, more = {}): Promise<Loose> {
      const params = { peer: 'ann', name: 'it', path: join(scene.root, name), ...more }
      const steps = []
      for await (const step of await scene.at(scene.bob).follow('share-send', params))
        steps.push(step)
      return { ...steps.at(-1), steps }
    },
    /** The sender ends instead of its line or chunk with this number. Returns whether it had so many. */
    async sendUntil(name: string, last: number) {
      const link = await open()
      let writes = 0
      const write = link.write.bind(link)
      link.write = async (chunk: Uint8Array | string) => {
        const text = Buffer.from(chunk).toString('latin1')
        for (const piece of text.split(/(\{"(?:source|path|sha256)":.*\n)/).filter(Boolean)) {
          if (writes++ === last) link.finish()
          await write(Buffer.from(piece, 'latin1'))
        }
      }
      const source = await listSource({ path: join(scene.root, name), signal })
      await sendFiles(link, source, () => {}).catch(() => {})
      link.close()
      await idle()
      return writes > last
    },
  }
}

test('a folder arrives in a folder of its own, with checksums that sha256sum accepts', {
  skip: skipWithoutTool('sha256sum'),
}, async () => {
  await using scene = await fileScene()
  const names = [
    'authorized_keys',
    'a/b/c',
    'line\nbreak',
    'back\\slash',
    ' é ',
    '-rf',
    'A',
    'x'.repeat(255),
  ]
  for (const [at, name] of names.entries()) scene.write(`.ssh/${name}`, randomBytes(at * 300_000))
  scene.write('.ssh/run', '#!/bin/sh', 0o4755)
  fs.mkdirSync(join(scene.root, '.ssh/empty'))
  const sent = [await scene.send('.ssh'), await scene.send('.ssh')]
  assert.equal(scene.transfers().length, 2)
  for (const { folder, files, sha256, resumedBytes } of sent) {
    const cwd = join(scene.folder, folder)
    execFileSync('diff', ['-r', '.ssh', join(scene.root, '.ssh')], { cwd })
    execFileSync('sha256sum', ['--check', '--strict', 'SHA256SUMS'], { cwd })
    assert.deepEqual(
      [files, resumedBytes, sha256],
      [9, 0, hash('sha256', fs.readFileSync(join(cwd, 'SHA256SUMS')))],
    )
    assert.equal(fs.statSync(join(cwd, '.ssh/run')).mode & 0o7100, 0o100)
  }
  scene.write('SHA256SUMS', 'abc')
  const one = await scene.send('SHA256SUMS')
  // FIPS 180-2, appendix B.1.
  assert.equal(one.sha256, 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad')
  assert.equal(fs.readFileSync(join(scene.folder, one.folder, 'SHA256SUMS'), 'utf8'), 'abc')
  assert.deepEqual(scene.partials(), [])
  const path = join(scene.folder, one.folder, 'SHA256SUMS')
  const told = { event: 'received', path, files: 1, bytes: 3, peer: scene.bob.id, name: 'bob' }
  assert.deepEqual(
    scene.events.find((event) => event.path === path),
    told,
  )
})

test('a sender may end at any point: nothing partial has its name, and one copy arrives', async () => {
  await using scene = await fileScene()
  for (const [name, bytes] of Object.entries({ a: 10, b: 0, c: 2 * mib + 1 }))
    scene.write(`data/${name}`, randomBytes(bytes))
  const resumed: number[] = []
  for (let last = 0; await scene.sendUntil('data', last); last += 1) {
    const named = fs
      .readdirSync(scene.folder, { recursive: true })
      .some((path) => path.includes('data'))
    assert.equal(named, last === 12, 'only the confirmation is missing')
    const { folder, resumedBytes } = await scene.send('data')
    assert.deepEqual(scene.transfers(), [folder])
    execFileSync('diff', ['-r', join(scene.folder, folder, 'data'), join(scene.root, 'data')])
    fs.rmSync(join(scene.folder, folder), { recursive: true })
    resumed.push(resumedBytes)
  }
  assert.deepEqual([...new Set(resumed)], [0, 10, 10 + mib, 10 + 2 * mib, 11 + 2 * mib])
})

test('only the file under way is checked again, with progress, and damage in it is found', async () => {
  await using scene = await fileScene()
  for (const name of 'ab') scene.write(`data/${name}`, randomBytes(2 * mib))
  await scene.sendUntil('data', 8)
  assert.deepEqual((await scene.send('data')).steps[1], {
    event: 'checking',
    doneBytes: 2 * mib,
    bytes: 4 * mib,
  })
  await scene.sendUntil('data', 8)
  fs.writeFileSync(scene.partials()[1]!, 'damage', { flag: 'r+' })
  await assert.rejects(scene.send('data'), { code: 'SHARE_CHECKSUM', kind: 'recoverable' })
  assert.equal((await scene.send('data')).resumedBytes, 2 * mib)
})

test('a file that changes is never mixed with its earlier content', async () => {
  await using scene = await fileScene()
  const path = scene.write('file', randomBytes(3 * mib))
  await scene.sendUntil('file', 4)
  scene.write('file', randomBytes(3 * mib))
  const { resumedBytes, sha256 } = await scene.send('file')
  assert.deepEqual([resumedBytes, sha256], [0, hash('sha256', fs.readFileSync(path))])
  const changing = sendFiles(
    await scene.open(),
    await listSource({ path, signal }),
    ({ doneBytes }) => {
      if (doneBytes > 0) fs.writeFileSync(path, 'new', { flag: 'r+' })
    },
  )
  await assert.rejects(changing, /has changed during the transfer/)
  assert.equal(scene.transfers().length, 1)
  // That link is still open, like the one of a sender that was killed.
  await scene.send('file')
})

test('the quota counts what is there, what is on its way, and empty files', async () => {
  await using scene = await fileScene(3 * mib)
  for (const name of 'ab') scene.write(name, randomBytes(2 * mib))
  const outcomes: Loose[] = await Promise.allSettled([scene.send('a'), scene.send('b')])
  assert.deepEqual(outcomes.map(({ reason }) => reason?.code).sort(), ['SHARE_QUOTA', undefined])
  for (let at = 0; at < 300; at += 1) scene.write(`many/${at}`, '')
  await assert.rejects(scene.send('many'), { code: 'SHARE_QUOTA' })
  fs.rmSync(join(scene.folder, scene.transfers()[0]!), { recursive: true })
  await scene.sendUntil('a', 4)
  await assert.rejects(scene.send('b'), { code: 'SHARE_QUOTA' })
  const old = new Date(Date.now() - 8 * 86_400_000)
  fs.utimesSync(dirname(scene.partials()[0]!), old, old)
  await scene.send('b')
  const second = { name: 'other', folder: scene.folder, quotaBytes: 1 }
  await assert.rejects(scene.share('share-folder', second), /another share receives/)
})

test('links are refused unless the sender decides, and its keys stay', async () => {
  await using scene = await fileScene()
  fs.symlinkSync(scene.write('blob', 'content'), join(scene.root, 'bob/link'))
  fs.symlinkSync(scene.write('bob/home/key', 'secret'), join(scene.root, 'bob/key'))
  await assert.rejects(scene.send('bob'), /bob\/link: it is a link/)
  const { steps } = await scene.send('bob', { links: 'skip' })
  assert.deepEqual(
    steps.flatMap(({ path }: Loose) => path ?? []),
    ['bob/home', 'bob/key', 'bob/link'],
  )
  const copy = join(scene.folder, (await scene.send('bob', { links: 'follow' })).folder, 'bob')
  assert.deepEqual(
    [fs.readdirSync(copy), fs.lstatSync(join(copy, 'link')).isFile()],
    [['link'], true],
  )
  fs.symlinkSync('.', join(scene.root, 'bob/loop'))
  await assert.rejects(scene.send('bob', { links: 'follow' }), /a folder that holds it/)
  await assert.rejects(scene.send('missing'), /cannot be read \(ENOENT\)/)
})

test('no name leaves the folder of its transfer', async () => {
  await using scene = await fileScene()
  const file = (path: string) => ({ path, bytes: 0 })
  const lies: Entry[][] = [
    ...['..', '../x', join(scene.root, 'x'), '.', 'a\0', 'a/b'].map((path) => [file(path)]),
    ...['a/..', 'a/../x', 'a//x', 'a/', 'a', 'b'].map((path) => [{ path: 'a' }, file(path)]),
    [file('a'), file('a/b')],
    [{ path: 'a' }, file('a/b'), file('a/b')],
  ]
  for (const entries of lies) {
    const link = await scene.open()
    await writeManifest(link, { source: '0'.repeat(64), version: '0'.repeat(64), entries })
    await assert.rejects(readLine(link, {}), /the receiver cannot take/, JSON.stringify(entries))
  }
  assert.deepEqual([scene.transfers(), scene.partials()], [[], []])
})

test('on each system, accepted paths lie inside and differ', async () => {
  const piece = fc.constantFrom('a', 'A', '.', '..', '/', '\\', 'C:', ' ', 'a/')
  const paths = fc.array(fc.string({ unit: piece, maxLength: 4 }), { minLength: 30 })
  const property = fc.property(
    fc.constantFrom('linux', 'darwin', 'win32'),
    paths,
    (system, all) => {
      const { resolve, sep } = system === 'win32' ? win32 : posix
      const [check, seen] = [pathCheck(system), new Set<string>()]
      for (const path of ['a', ...all.map((rest) => `a/${rest}`)]) {
        try {
          check({ path })
        } catch {
          continue
        }
        const whole = resolve('/in', path)
        const name = system === 'linux' ? whole : whole.toLowerCase()
        assert.ok(whole.startsWith(resolve('/in') + sep) && !seen.has(name), path)
        seen.add(name)
      }
    },
  )
  await fc.assert(property, { seed: Number(process.env.TEST_SEED ?? 1) })
})

test('a receiver that has ended while it gave the files their names goes on', async () => {
  await using scene = await fileScene()
  for (const name of 'ab') scene.write(`data/${name}`, name)
  const undoings = [
    (at: string) => fs.renameSync(join(scene.folder, scene.transfers()[0]!), join(at, 'whole')),
    (at: string) => fs.rmSync(join(at, 'name')),
    (at: string) => fs.renameSync(join(at, 'whole/SHA256SUMS'), join(at, 'list')),
    (at: string) => fs.renameSync(join(at, 'whole/data/b'), join(at, '1')),
  ]
  for (const last of undoings.keys()) {
    await scene.sendUntil('data', 8)
    const [state = ''] = fs.globSync(join(scene.folder, '.myelin-partial/*/version'))
    for (const undo of undoings.slice(0, last + 1)) undo(dirname(state))
    const { folder, resumedBytes } = await scene.send('data')
    assert.deepEqual([scene.transfers(), resumedBytes], [[folder], 2])
    execFileSync('diff', ['-r', join(scene.folder, folder, 'data'), join(scene.root, 'data')])
    fs.rmSync(join(scene.folder, folder), { recursive: true })
  }
})

test('a transfer for which the disk has no room is refused before it begins', async () => {
  await using scene = await fileScene(2 ** 52)
  const link = await scene.open()
  const entries = [{ path: 'huge', bytes: 2 ** 51 }]
  await writeManifest(link, { source: '0'.repeat(64), version: '0'.repeat(64), entries })
  await assert.rejects(readLine(link, {}), /disk has no room/)
})
