// What a command finds in a folder that others share, and must not obey.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'

const skip = process.platform === 'win32' && 'this system has no modes of that kind'
const folder = mkdtempSync(join(tmpdir(), 'myelin-foreign-'))
after(() => rmSync(folder, { recursive: true }))

const place = (name: string) => {
  const path = join(folder, name)
  mkdirSync(path, { mode: 0o700 })
  return path
}

test('no command obeys a configuration that others can write, found or named', {
  skip,
}, async () => {
  const cwd = place('loose')
  const path = join(cwd, 'myelin.toml')
  writeFileSync(path, 'name = "mallory"')
  chmodSync(path, 0o666)
  const named = join(cwd, 'myelin.yaml')
  writeFileSync(named, 'name: mallory')
  chmodSync(named, 0o666)
  for (const words of [
    ['config', 'show'],
    ['up'],
    ['peers', '--config', named],
    ['config', 'check', path],
  ]) {
    const { code, stderr, stdout } = await runMyelin(words, { cwd })
    assert.notEqual(code, 0, words.join(' '))
    assert.match(stderr, /can be written by others \(uid \d+, gid \d+, mode 666\)/)
    assert.match(stderr, /run: chmod go-w .*myelin\.(?:toml|yaml) \(file .*myelin\.(?:toml|yaml)\)/)
    assert.doesNotMatch(stdout, /mallory/)
  }
  execFileSync('chmod', ['go-w', path])
  assert.match((await runMyelin(['config', 'show'], { cwd })).stdout, /^name +mallory/m)
})

test('a library, and files that say who is believed, count only if others cannot write them', {
  skip,
}, async () => {
  const cwd = place('led')
  const library = join(cwd, 'token.so')
  writeFileSync(library, '')
  chmodSync(library, 0o777)
  for (const setting of ['keys.modulePath', 'access.cedarFile', 'certificates.anchorsFile']) {
    const { code, stderr } = await runMyelin(['config', 'show', '--set', `${setting}=${library}`], {
      cwd,
    })
    assert.notEqual(code, 0)
    assert.ok(stderr.includes(`${setting}: "${library}" can be written by others`), stderr)
    assert.ok(stderr.includes(`chmod go-w ${library}`), stderr)
  }
})

test('a home that another user left in the folder is not ours', {
  skip: process.getuid?.() !== 0 && 'only root makes files for others',
}, async () => {
  const cwd = place('planted')
  const home = join(cwd, '.myelin')
  mkdirSync(home)
  writeFileSync(join(home, 'agent.key'), '')
  await using socket = await plantSocket(home)
  chownSync(home, 4_242, 4_242)
  for (const words of [['peers'], ['send', 'bob', 'data', 'secret'], ['vault', 'list']]) {
    const { code, stderr } = await runMyelin(words, { cwd })
    assert.notEqual(code, 0)
    assert.match(stderr, /home: "\.myelin" belongs to another user \(uid 4242/)
  }
  assert.equal(socket.callers, 0)
})

test('a misplaced or mistyped home does not lead to the agent of the folder', {
  skip,
}, async () => {
  const cwd = place('mistyped')
  await using socket = await plantSocket(place('mistyped/.myelin'))
  for (const text of ['hom = "other"', '[log]\nhome = "other"']) {
    writeFileSync(join(cwd, 'myelin.toml'), text, { mode: 0o600 })
    assert.match((await runMyelin(['peers'], { cwd })).stderr, /CLI_CONFIGURATION/)
  }
  assert.equal(socket.callers, 0)
  writeFileSync(join(cwd, 'myelin.toml'), 'name = "ann"\n[log]\nlevel = "warn"')
  await runMyelin(['peers'], { cwd })
  assert.equal(socket.callers, 1)
})

async function plantSocket(home: string) {
  const server = createServer((socket) => {
    planted.callers += 1
    socket.destroy()
  })
  const planted = { callers: 0, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
  await once(server.listen(join(home, 'door.sock')), 'listening')
  return planted
}
