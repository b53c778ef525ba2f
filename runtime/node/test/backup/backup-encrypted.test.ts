// An encrypted backup shows nothing of its content, and every change to it is an error.

import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { createAgent, hasPassphrase, restoreFolder, saveFolder } from '@myelin/node'
import { BackupKey } from '../../../agent/src/backup/backup-key.ts'
import { copyCoded } from '../../../agent/src/backup/file-copy.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-backup-encrypted-'))
after(() => rmSync(root, { recursive: true, force: true }))
const place = (name: string) => join(root, name)
const passphrase = 'correct horse'
const slow = { tags: ['slow'] }

test('a backup with a passphrase hides its content, and notices every change', slow, async () => {
  const [home, target, folder] = [place('home'), place('backup'), place('again')]
  await using agent = await createAgent({ home, passphrase })
  await using absent = await createAgent({})
  const secret = Buffer.from('a text that only the owner may read')
  await agent.send(absent.id, 'data', secret, { receipt: 'none' })
  for (const name of ['one', 'two']) writeFileSync(join(home, name), `${secret} ${name}`)
  assert.equal(await hasPassphrase(home), true)
  await assert.rejects(saveFolder({ folder: home, target }), /has a passphrase; /)
  const mistyped = saveFolder({ folder: home, target, passphrase: 'mistyped' })
  await assert.rejects(mistyped, { code: 'IDENTITY_PASSPHRASE' })
  await saveFolder({ folder: home, target, passphrase })
  for (const entry of readdirSync(target, { recursive: true, withFileTypes: true })) {
    const bytes = entry.isFile() ? readFileSync(join(entry.parentPath, entry.name)) : Buffer.of()
    assert.ok(!bytes.includes(secret) && !bytes.includes('SQLite format'), entry.name)
  }
  await assert.rejects(restoreFolder({ from: target, folder }), /is encrypted; set MYELIN_PASS/)
  await assert.rejects(restoreFolder({ from: target, folder, passphrase: 'x' }), /is wrong/)
  const from = place('changed')
  const refused = async (message: RegExp, change: (manifest: { files: object }) => void) => {
    rmSync(from, { recursive: true, force: true })
    cpSync(target, from, { recursive: true })
    const manifest = JSON.parse(readFileSync(join(from, 'backup.json'), 'utf8'))
    change(manifest)
    writeFileSync(join(from, 'backup.json'), JSON.stringify(manifest))
    await assert.rejects(restoreFolder({ from, folder, passphrase }), {
      code: 'NODE_BACKUP',
      message,
    })
    assert.equal(existsSync(folder), false)
  }
  await refused(/one is damaged/, () => cpSync(join(from, 'two'), join(from, 'one')))
  await refused(/one is missing/, () => rmSync(join(from, 'one')))
  await refused(/backup\.json is damaged/, ({ files }) => Reflect.deleteProperty(files, 'home.db'))
  await restoreFolder({ from: target, folder, passphrase })
  assert.equal(readFileSync(join(folder, 'one'), 'utf8'), `${secret} one`)
})

test('a file of any size comes back, but not if it is cut or has another name', slow, async () => {
  using key = BackupKey.generate(passphrase, systemRandom)
  const [plain, sealed, opened] = [place('plain'), place('sealed'), place('opened')]
  const open = (name: string) =>
    copyCoded(sealed, opened, { hashes: 'from', coder: key.opener(name) })
  const chunk = 65_536
  for (const size of [
    0,
    1,
    chunk - 16,
    chunk - 1,
    chunk,
    chunk + 1,
    16 * chunk - 1,
    16 * chunk,
    33 * chunk,
  ]) {
    const bytes = randomBytes(size)
    writeFileSync(plain, bytes)
    const hash = await copyCoded(plain, sealed, { hashes: 'to', coder: key.sealer('a') })
    assert.equal(await open('a'), hash)
    assert.ok(readFileSync(opened).equals(bytes), `${size} bytes`)
    assert.equal(await open('b'), undefined)
    const whole = readFileSync(sealed)
    writeFileSync(sealed, whole.subarray(0, whole.length - (whole.length % (chunk + 16))))
    assert.equal(await open('a'), undefined)
  }
})

test('a backup of version 1 is restored, and a forged one writes nothing outside', async () => {
  const from = place('old')
  mkdirSync(from)
  writeFileSync(join(from, 'note'), 'x')
  const hash = createHash('sha256').update('x').digest('hex')
  const manifest = {
    format: 'myelin-backup',
    version: 1,
    kind: 'agent',
    madeMs: 1,
    files: { note: hash },
  }
  writeFileSync(join(from, 'backup.json'), JSON.stringify(manifest))
  await restoreFolder({ from, folder: place('from-old') })
  assert.equal(readFileSync(place('from-old/note'), 'utf8'), 'x')
  for (const [at, besideHome] of [
    '../out.toml',
    '.ssh/a.key',
    'run.sh',
    place('a.toml'),
  ].entries()) {
    const settings = [{ file: 'note', path: place('a.toml'), besideHome }]
    writeFileSync(join(from, 'backup.json'), JSON.stringify({ ...manifest, version: 2, settings }))
    const { putBack } = await restoreFolder({ from, folder: place(`forged-${at}/home`) })
    assert.deepEqual([putBack, readdirSync(place(`forged-${at}`))], [[], ['home']])
  }
})
