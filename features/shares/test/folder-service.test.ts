// A receiving folder at the edge of its quota, after days, and after a loss of power.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { Entry } from '../src/files/manifest.ts'
import { PartialTransfer } from '../src/files/partial-transfer.ts'
import { sendFiles } from '../src/files/send-files.ts'
import { listSource } from '../src/files/source-files.ts'
import { SyncBatches } from '../src/files/sync-batches.ts'
import { readLine, writeLine } from '../src/protocol.ts'
import { linkPair } from './memory-links.ts'
import { digest, manifestOf, receiving } from './receiving.ts'

const slow = { tags: ['slow'] }
const overQuota = { code: 'SHARE_QUOTA' }

test("the quota holds to the byte, and leaves out the owner's own files", slow, async (t) => {
  const { folder, send } = receiving(t)
  fs.writeFileSync(join(folder, 'own'), 'abc')
  await assert.rejects(send({ bytes: 4097 }), /needs 16384 bytes, .* has 12288 left/)
  const sent = await send({ bytes: 4096, peer: '../ä b' })
  assert.match(sent.folder, /^20260102-030405-_____b-[0-9a-f]{8}$/)
  await assert.rejects(send({ bytes: 0 }), /has 0 left/)
})

test('what cannot be read or deleted does not block the inbox', {
  ...slow,
  skip: !process.seteuid,
}, async (t) => {
  // Root reads everything.
  if (process.geteuid?.() === 0) process.seteuid?.(65_534)
  using _ = { [Symbol.dispose]: () => process.seteuid?.(process.getuid?.() ?? 0) }
  const { folder, send } = receiving(t, 12)
  const earlier = join(folder, (await send()).folder)
  const expired = join(folder, '.myelin-partial', digest)
  const locked = { [join(earlier, 'x')]: 0, [join(earlier, 'y')]: 0o400, [expired]: 0o500 }
  for (const [path, mode] of Object.entries(locked)) {
    fs.mkdirSync(path)
    fs.writeFileSync(join(path, 'file'), 'a')
    fs.utimesSync(path, 0, 0)
    fs.chmodSync(path, mode)
  }
  try {
    await send()
    await assert.rejects(send(), /has 8192 left/)
  } finally {
    for (const path of Object.keys(locked)) fs.chmodSync(path, 0o700)
  }
})

test('small files travel in batches, and all are recorded before they appear', slow, async (t) => {
  const { root, folder, connect } = receiving(t, 9999)
  fs.mkdirSync(join(root, 'p'))
  const contentOf = (at: number) => Buffer.alloc(at === 150 ? 200_000 : at, `${at}`)
  for (let at = 0; at < 300; at += 1) fs.writeFileSync(join(root, `p/${at}`), contentOf(at))
  const { link } = await connect('bob')
  const write = t.mock.method(link, 'write')
  const source = await listSource({ path: join(root, 'p'), signal: t.signal })
  const sent = await sendFiles(link, source, () => {})
  assert.equal(write.mock.callCount(), 6)
  for (let at = 0; at < 300; at += 1)
    assert.deepEqual(fs.readFileSync(join(folder, sent.folder, `p/${at}`)), contentOf(at))
})

test('a small file that is damaged, or has changed, is not delivered', slow, async (t) => {
  const { root, folder, begin, connect, sourceOf } = receiving(t, 99)
  const { link } = await begin('bob')
  await link.write('abd')
  await writeLine(link, { sha256: digest })
  await assert.rejects(readLine(link, {}), { code: 'SHARE_CHECKSUM' })
  const source = await sourceOf('b', 3)
  fs.writeFileSync(join(root, 'b'), 'more')
  await assert.rejects(
    sendFiles((await connect('eva')).link, source, () => {}),
    /has changed/,
  )
  assert.deepEqual(fs.readdirSync(folder), ['.myelin-partial'])
})

test('no file is recorded before its sync, or after one that has failed', async () => {
  const [recorded, closed, emptied] = [[] as string[], [] as string[], [] as string[]]
  const syncs = new SyncBatches(async (...digests) => void recorded.push(...digests))
  const add = (name: string, synced: Promise<void>) =>
    syncs.add(
      {
        datasync: () => synced,
        truncate: async () => void emptied.push(name),
        close: async () => void closed.push(name),
      },
      name,
    )
  const [a, b] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  await add('a', a.promise)
  await setImmediate()
  await add('b', b.promise)
  await add('c', Promise.resolve())
  await setImmediate()
  assert.equal(recorded.length, 0)
  a.resolve()
  await setImmediate()
  await add('d', Promise.resolve())
  b.reject(new Error('EIO'))
  await assert.rejects(syncs.flush(), /EIO/)
  assert.deepEqual([recorded, emptied, closed.sort()], [['a'], ['b'], [...'abcd']])
})

test('a file named like the checksums is not overwritten by them', slow, async (t) => {
  const { folder, send } = receiving(t)
  const sent = await send({ name: 'SHA256SUMS' })
  const read = (name: string) => fs.readFileSync(join(folder, sent.folder, name), 'utf8')
  assert.deepEqual(
    [read('SHA256SUMS'), read('SHA256SUMS.1')],
    ['\0', `${hash('sha256', '\0')}  SHA256SUMS\n`],
  )
})

test('a sender that loses its right after the last byte delivers nothing', slow, async (t) => {
  const { folder, send } = receiving(t)
  await assert.rejects(send({ check: () => assert.fail() }), { code: 'SHARE_FAILED' })
  assert.deepEqual(fs.readdirSync(folder), ['.myelin-partial'])
})

test(
  'only its sender takes a transfer over, which then keeps its space for a week',
  slow,
  async (t) => {
    const { folder, clock, send, begin } = receiving(t)
    const first = await begin('eva')
    await assert.rejects(begin('bob'), overQuota)
    const second = await begin('eva')
    await assert.rejects(readLine(first.link, {}), /taken this transfer over/)
    second.link.abort()
    await second.ended
    for (const path of fs.globSync(join(folder, '.myelin-partial/*')))
      fs.utimesSync(path, 0, clock.wallMs() / 1000)
    clock.skew(7 * 86_400_000)
    await assert.rejects(send(), overQuota)
    clock.skew(1)
    await send()
  },
)

test('a sender believes no position beyond its files, and no other checksum', slow, async (t) => {
  const source = await receiving(t).sourceOf('a', 3)
  for (const [file, offset, reason] of [
    [2, 0, /claims more/],
    [1, 1, /claims more/],
    [0, 4, /claims more/],
    [0, 3, /another checksum/],
  ] as const) {
    const [link, receiver] = linkPair()
    for (const line of [
      { file, offset },
      { folder: 'f', sha256: digest },
    ])
      await writeLine(receiver, line)
    await assert.rejects(
      sendFiles(link, source, () => {}),
      reason,
    )
  }
})

for (const [what, name, content, file, offset] of [
  ['a torn digest', 'digests', `${digest}\n${digest}`, 1, 3],
  ['zeros before a digest', 'digests', `${'\0'.repeat(65)}${digest}\n`, 0, 3],
  ['a lost file', '0', undefined, 0, 0],
  ['a short file', '1', 'a', 1, 1],
  ['a long file', '1', 'abcd', 1, 3],
  ['a torn version', 'version', '', 0, 0],
  ['a delivery that was taken away', 'name', 'gone', 0, 0],
] as const)
  test(`after ${what}, a transfer goes on with file ${file} at ${offset}`, slow, async (t) => {
    const { root, folder } = receiving(t)
    const manifest = manifestOf([
      { path: 'd' },
      { path: 'd/a', bytes: 3 },
      { path: 'd/b', bytes: 3 },
    ])
    const transfer = () => new PartialTransfer(join(root, 'partial'), folder, manifest)
    const before = transfer()
    await before.open()
    for (const number of [0, 1]) {
      fs.writeFileSync(before.at(number), 'abc')
      await before.record(digest)
    }
    if (content === undefined) fs.rmSync(before.at(name))
    else fs.writeFileSync(before.at(name), content)
    assert.deepEqual(await transfer().open(), { file, offset })
    assert.equal(fs.readFileSync(before.at('digests'), 'utf8'), `${digest}\n`.repeat(file))
  })

test('no mode widens, also if the sender names none', slow, async (t) => {
  const { root, folder, connect } = receiving(t, 99)
  const modes = { p: 0o700, 'p/empty': 0o500, 'p/a': 0o600, 'p/b': 0o400, 'p/c': 0o750 }
  for (const [at, [name, mode]] of Object.entries(modes).entries())
    if (at < 2) fs.mkdirSync(join(root, name), { mode })
    else fs.writeFileSync(join(root, name), 'a', { mode })
  const modesIn = (top: string) =>
    Object.keys(modes).map((name) => fs.statSync(join(top, name)).mode & 0o7777)
  const source = await listSource({ path: join(root, 'p'), signal: t.signal })
  const arrived = async (change: Partial<Entry>) => {
    const entries = source.entries.map((entry) => ({ ...entry, ...change }))
    const sent = await sendFiles((await connect('bob')).link, { ...source, entries }, () => {})
    return modesIn(join(folder, sent.folder))
  }
  assert.deepEqual(await arrived({}), modesIn(root))
  assert.deepEqual(await arrived({ mode: undefined }), [0o700, 0o700, 0o600, 0o600, 0o700])
  assert.deepEqual(await arrived({ mode: 0o7200 }), [0o700, 0o700, 0o600, 0o600, 0o600])
})
