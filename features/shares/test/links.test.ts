// Symbolic links in a transfer, from honest senders and from liars, beside what the file system does.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { isInside } from '@myelin/base/file-rules'
import { skipWithoutTool } from '@myelin/testkit'
import * as fc from 'fast-check'
import { linkFaultOf } from '../src/files/link-rules.ts'
import { type Entry, pathCheck, writeManifest } from '../src/files/manifest.ts'
import { deletePartial, PartialTransfer } from '../src/files/partial-transfer.ts'
import { sendFiles } from '../src/files/send-files.ts'
import { listSource } from '../src/files/source-files.ts'
import { readLine, writeLine } from '../src/protocol.ts'
import { digest, manifestOf, receiving } from './receiving.ts'

const slow = { tags: ['slow'], skip: process.platform === 'win32' }
const folders = ['p', 'p/a', 'p/a/b'].map((path) => ({ path }))
const linked = (links: Record<string, string>): Entry[] => [
  ...folders,
  ...Object.entries(links).map(([path, target]) => ({ path: `p/${path}`, target })),
]

function project(t: TestContext, script: string) {
  const scene = receiving(t, 9999)
  const path = join(scene.root, 'p')
  fs.mkdirSync(path)
  const sh = (line: string, cwd = path) =>
    execFileSync('sh', ['-ec', line], { cwd, env: { PATH: process.env.PATH }, encoding: 'utf8' })
  sh(script)
  const list = () => listSource({ path, links: 'keep', signal: t.signal })
  return { ...scene, sh, list }
}

test('a project arrives with its links, its programs run, and Git sees no change', {
  ...slow,
  skip: slow.skip || skipWithoutTool('git'),
}, async (t) => {
  const { folder, connect, sh, list } = project(
    t,
    `mkdir -p node_modules/.bin store/tool; cd store/tool; echo 'echo runs' >cli; chmod 755 cli; cd ../..
    ln -s ../store/tool node_modules/tool; ln -s ../tool/cli node_modules/.bin/tool
    ln -s node_modules/tool/../tool/cli back; ln -s build/missing dangling; ln -s loop loop; ln -s . self
    git init -q; git add .; git -c user.name=a -c user.email=a@b commit -qm a`,
  )
  const sent = await sendFiles((await connect('bob')).link, await list(), () => {})
  const copy = join(folder, sent.folder, 'p')
  assert.equal(sh('git status --short; node_modules/.bin/tool; ./back', copy), 'runs\nruns\n')
  assert.deepEqual([sent.links, fs.statSync(join(copy, 'back')).mode & 0o700], [6, 0o700])
})

test('the sender names a link that leads outside, and what to do', slow, async (t) => {
  const { sh, list } = project(t, 'ln -s ../p out')
  await assert.rejects(list(), /p\/out: it is a link that leads out of the folder; .*--exclude/)
  sh('rm out; ln -s "$PWD" absolute')
  await assert.rejects(list(), /p\/absolute: it is a link to an absolute path/)
})

test(
  'the receiver refuses every link that could lead outside, before it writes',
  slow,
  async (t) => {
    const { folder, connect } = receiving(t, 99)
    const lies: Entry[][] = [
      ...['/', '/p', '..', '../p', 'a/../..', 'a/b/../../../p', 'x\0', '..\\x', 'a\\..\\..'].map(
        (l) => linked({ l }),
      ),
      linked({ 'a/b/up': '../..', l: 'a/b/up/..' }),
      linked({ l: 'm/..', m: 'a/up', 'a/up': '..' }),
      linked({ l: 'missing/..' }),
      linked({ l: 'l/..' }),
      // Some file systems take each pair for one name.
      linked({ self: '.', l: 'SELF/..' }),
      linked({ '\u00e9': '.', l: 'e\u0301/..' }),
      linked({ l: 'a', 'l/m': '.' }),
      linked({ a: '.' }),
      [...linked({ l: 'a' }), { path: 'p/l/file', bytes: 0 }],
      [...linked({ l: 'a' }), { path: 'p/l' }],
      [{ path: 'p', target: '.' }],
    ]
    for (const entries of lies) {
      const { link } = await connect('bob')
      await writeManifest(link, manifestOf(entries))
      await assert.rejects(readLine(link, {}), /the receiver cannot take/, JSON.stringify(entries))
    }
    for (const both of [{ path: 'p' }, { bytes: 0 }, { target: '' }]) {
      const { link } = await connect('bob')
      await writeLine(link, { source: digest, version: digest, count: 1 })
      await writeLine(link, { link: 'p', target: '.', ...both })
      await assert.rejects(readLine(link, {}), { code: 'SHARE_PROTOCOL' })
    }
    assert.deepEqual(fs.globSync('{*,.myelin-partial/*/*}', { cwd: folder }), [])
    const onWindows = pathCheck('win32')
    assert.throws(() => linked({ l: 'a' }).map(onWindows), /no links on Windows/)
  },
)

test('a link that the disk takes for a folder is refused, also when it is resumed', {
  ...slow,
  skip: process.platform !== 'linux',
}, async (t) => {
  const { root, folder } = receiving(t)
  // Both names are written as U+FFFD, as a disk that ignores case would write "a" and "A".
  const entries = [
    ...linked({ '\ud800': '.' }),
    { path: 'p/\ufffd' },
    { path: 'p/\ufffd/up', target: '..' },
  ]
  for (const _ of ['first', 'resumed']) {
    const partial = new PartialTransfer(join(root, 'partial'), folder, manifestOf(entries))
    await partial.open()
    await assert.rejects(partial.deliver('bob', new Date()), /disk takes .* for another name/)
  }
  assert.deepEqual(fs.readdirSync(folder), ['.myelin-partial'])
})

test('resumption, deletion and the quota follow no link', slow, async (t) => {
  const { root, folder, send } = receiving(t, 11)
  const [outside, path] = [join(root, 'outside'), join(root, 'partial')]
  fs.mkdirSync(join(outside, 'locked'), { recursive: true })
  fs.chmodSync(join(outside, 'locked'), 0o500)
  fs.writeFileSync(join(outside, 'large'), Buffer.alloc(1e6))
  const plant = () => {
    fs.mkdirSync(join(path, 'whole/p'), { recursive: true })
    for (const name of 'al') fs.symlinkSync(outside, join(path, 'whole/p', name))
  }
  const manifest = manifestOf([...linked({ l: 'a' }), { path: 'p/a/f', bytes: 3 }])
  const partial = new PartialTransfer(path, folder, manifest)
  await partial.open()
  fs.writeFileSync(partial.at(0), 'abc')
  await partial.record(digest)
  plant()
  const copy = join(folder, (await partial.deliver('bob', new Date())).folder, 'p')
  assert.equal(fs.readFileSync(join(copy, 'l/f'), 'utf8'), 'abc')
  plant()
  await deletePartial(path)
  assert.deepEqual(fs.readdirSync(outside), ['large', 'locked'])
  assert.equal(fs.statSync(join(outside, 'locked')).mode & 0o777, 0o500)
  fs.symlinkSync(outside, join(copy, 'own'))
  await send()
  await assert.rejects(send(), /has 0 left/)
})

test('links are accepted if the file system keeps them inside, and only then', slow, async (t) => {
  const top = join(fs.realpathSync(receiving(t).root), 'moved')
  for (const path of ['a/b', '../p']) fs.mkdirSync(join(top, path), { recursive: true })
  const name = fc.oneof(
    fc.constantFrom('..', 'a', 'b', 'l', 'm', '.', '', 'p', 'missing'),
    fc.constantFrom('..', 'l/..', 'm/..', 'a/l/..', 'a/b'),
  )
  const target = fc.array(name, { maxLength: 3 }).map((names) => ['.', ...names].join('/'))
  const places = fc.constantFrom('l', 'm', 'a/l', 'a/m', 'a/b/l', 'a/b/m')
  const seen = { accepted: 0, outside: 0 }
  const property = fc.property(
    fc.dictionary(places, target, { minKeys: 1, maxKeys: 3 }),
    (links) => {
      const paths = Object.entries(links).map(([path, to]) => {
        fs.symlinkSync(to, join(top, path))
        return join(top, path)
      })
      const ends = () => paths.map((path) => fs.existsSync(path) && fs.realpathSync.native(path))
      const isOutside = (end: string | false) => end !== false && !isInside(top, end)
      const before = ends()
      // The user may make what is missing later, also as a link to the project.
      const later = ['', 'a', 'a/b'].map((folder) => join(top, folder, 'missing'))
      for (const path of later) fs.symlinkSync(top, path)
      const leaves = [...before, ...ends()].some(isOutside)
      for (const path of [...paths, ...later]) fs.unlinkSync(path)
      const isAccepted = linkFaultOf(linked(links)) === undefined
      if (leaves) assert.ok(!isAccepted, 'a link leads outside')
      else if (before.every(Boolean)) assert.ok(isAccepted, 'all links lead inside')
      seen.accepted += Number(isAccepted)
      seen.outside += Number(leaves)
    },
  )
  await fc.assert(property, { seed: Number(process.env.TEST_SEED ?? 1), numRuns: 2000 })
  assert.ok(seen.accepted > 100 && seen.outside > 100, JSON.stringify(seen))
})
