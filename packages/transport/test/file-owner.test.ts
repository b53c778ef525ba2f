import assert from 'node:assert/strict'
import {
  chmodSync,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { foreignWriterOf } from '@myelin/transport'

const skip = process.getuid === undefined && 'this system has no owners and modes of that kind'
const folder = mkdtempSync(join(tmpdir(), 'myelin-owner-'))
after(() => rmSync(folder, { recursive: true }))

function file(name: string, { mode = 0o600, folderMode = 0o700 } = {}): string {
  const place = join(folder, name)
  mkdirSync(place)
  const path = join(place, 'a.toml')
  writeFileSync(path, '')
  chmodSync(path, mode)
  chmodSync(place, folderMode)
  return path
}

const ours = { isContained: false }

test('a file of this user that nobody else can write counts', { skip }, async () => {
  assert.equal(await foreignWriterOf(file('own'), ours), undefined)
  assert.equal(await foreignWriterOf(file('read', { mode: 0o644 }), ours), undefined)
})

test('a file that others can write is named with its mode and the command that mends it', {
  skip,
}, async () => {
  const path = file('loose', { mode: 0o666 })
  const found = await foreignWriterOf(path, ours)
  assert.match(found?.problem ?? '', /^can be written by others \(uid \d+, gid \d+, mode 666\)$/)
  assert.equal(found?.mend, `chmod go-w ${path}`)
})

test('a folder in which others can replace the file is as bad, unless it is sticky', {
  skip,
}, async () => {
  const found = await foreignWriterOf(file('open', { folderMode: 0o777 }), ours)
  assert.match(found?.problem ?? '', /^lies in .*open, which can be written by others .*mode 777/)
  assert.equal(found?.mend, `chmod go-w ${join(folder, 'open')}`)
  assert.equal(await foreignWriterOf(file('sticky', { folderMode: 0o1777 }), ours), undefined)
})

/** Root can give files away; other users are asked about as if they were somebody else. */
function giveAway(...paths: string[]): { readonly uid?: number } {
  if (process.getuid?.() !== 0) return { uid: 4_242 }
  for (const path of paths) lchownSync(path, 4_242, 4_242)
  return {}
}

test('the file of another user does not count, nor one in a folder of theirs', {
  skip,
}, async () => {
  const path = file('other')
  const options = { ...ours, ...giveAway(path) }
  const found = await foreignWriterOf(path, options)
  assert.match(found?.problem ?? '', /^belongs to another user \(uid \d+, gid \d+, mode 600\)$/)
  assert.equal(found?.mend, `chown ${options.uid ?? 0} ${path}`)
  if (process.getuid?.() !== 0) return
  const inside = file('folder of others')
  giveAway(join(inside, '..'))
  assert.match(
    (await foreignWriterOf(inside, ours))?.problem ?? '',
    /^lies in '.*', which belongs to/,
  )
})

test('a link that another user made does not choose among our files', {
  skip: skip || (process.getuid?.() !== 0 && 'only root makes links for others'),
}, async () => {
  const path = file('linked')
  const link = join(folder, 'link.toml')
  symlinkSync(path, link)
  assert.equal(await foreignWriterOf(link, ours), undefined)
  giveAway(link)
  assert.equal((await foreignWriterOf(link, ours))?.mend, `chown -h 0 ${link}`)
})

test('what is mounted into a container may have any owner, but may not be open to all', {
  skip: skip || (!existsSync('/dev/shm') && 'no second file system at hand'),
}, async () => {
  const place = mkdtempSync('/dev/shm/myelin-owner-')
  try {
    const path = join(place, 'a.toml')
    writeFileSync(path, '')
    const options = giveAway(path, place)
    assert.equal(await foreignWriterOf(path, { ...options, isContained: true }), undefined)
    assert.notEqual(await foreignWriterOf(path, { ...options, isContained: false }), undefined)
    chmodSync(path, 0o666)
    assert.notEqual(await foreignWriterOf(path, { ...options, isContained: true }), undefined)
  } finally {
    rmSync(place, { recursive: true })
  }
})

test('a name cannot give commands to the terminal that shows it', { skip }, async () => {
  const path = file("it's \u001b[2J", { mode: 0o666 })
  const { mend = '' } = (await foreignWriterOf(path, ours)) ?? {}
  assert.ok(mend.endsWith(`/it'\\''s \\0033[2J/a.toml')"`), mend)
})
