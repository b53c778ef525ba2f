// A private domain serves a port, a folder and a tool server to a guest, with the commands of the guide.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { glob, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually, freePort, patientMs } from '@myelin/testkit'

const toolServer = `require('readline').createInterface({ input: process.stdin }).on('line', (line) =>
  console.log(JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(line).id, result: {
    protocolVersion: '2025-06-18', capabilities: {}, serverInfo: { name: 'hidden-tools', version: '1' } } })))`
const initialize = JSON.stringify({
  jsonrpc: '2.0',
  id: 1,
  method: 'initialize',
  params: {
    protocolVersion: '2025-06-18',
    capabilities: {},
    clientInfo: { name: 'a', version: '1' },
  },
})

test('stored shares and forwards reach a private domain after both ends have restarted', {
  tags: ['slow'],
  timeout: patientMs(240_000),
}, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-dark-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  const [key, keyFile] = [MeshKey.generate(systemRandom).toText(), join(folder, 'mesh.key')]
  await writeFile(keyFile, key, { mode: 0o600 })
  const listen = '/ip4/127.0.0.1/tcp/0'
  await using members = new AsyncDisposableStack()
  const member = async (bootstrap: readonly string[]) =>
    members.use(
      await createAgent({
        listen: [listen],
        mesh: { isOn: true, admission: 'accept', key },
        discovery: { use: bootstrap.length === 0 ? ['static'] : ['bootstrap'], bootstrap },
      }),
    )
  const door = (await member([])).addresses.slice(0, 1)
  await Promise.all([member(door), member(door)])
  const up = async (name: string) => {
    const settings = ['discovery.use=["bootstrap"]', `discovery.bootstrap=${JSON.stringify(door)}`]
    const words = ['up', '--mesh-key', keyFile, '--home', name, '--name', name, '--listen', listen]
    const agent = startMyelin([...words, ...settings.flatMap((one) => ['--set', one])], {
      cwd: folder,
    })
    await members.use(agent).line(/^address /)
    return agent
  }
  const run = async (home: string, words: string, ...more: string[]) => {
    const result = await runMyelin([...words.split(' '), '--home', home, ...more], { cwd: folder })
    assert.equal(result.code, 0, `myelin ${words}\n${result.stderr}`)
    return result.stdout.trim()
  }
  await using site = createServer((_request, response) => response.end('hidden site'))
  await once(site.listen(0, '127.0.0.1'), 'listening')
  await mkdir(join(folder, 'incoming'))
  await writeFile(join(folder, 'note.txt'), 'hello')
  const [shop, port] = ['ann/dark/shop', await freePort()]

  const first = await Promise.all([up('ann'), up('bob')])
  await run('ann', 'dark create shop --private')
  const address = await run('ann', 'dark invite shop bob')
  await run(shop, `port share web ${(site.address() as AddressInfo).port} --role guest --store`)
  await run(shop, 'file receive incoming --role guest --quota 1MB --store')
  await run(shop, 'mcp share tools --role guest --store', '--', process.execPath, '-e', toolServer)
  for (const agent of first) await agent[Symbol.asyncDispose]()
  await run('bob', `port use ${address}/web --port ${port} --store`)
  assert.match(await run('bob', `trust add ${address} --name shop`), /trusted as service/)
  await writeFile(join(folder, shop, 'myelin.toml'), '[rates]\nburst = 5000', { mode: 0o600 })

  const second = await Promise.all([up('ann'), up('bob')])
  const page = () =>
    fetch(`http://127.0.0.1:${port}`).then(
      (answer) => answer.text(),
      () => '',
    )
  await eventually(async () => (await page()) === 'hidden site', { what: 'the site' })
  await run('bob', 'file send shop note.txt')
  const use = ['mcp', 'use', 'shop/tools', '--home', 'bob']
  const tools = await runMyelin(use, { cwd: folder, input: `${initialize}\n` })
  assert.match(tools.stdout, /hidden-tools/, tools.stderr)
  const [received = ''] = await Array.fromAsync(glob('incoming/**/note.txt', { cwd: folder }))
  assert.equal(await readFile(join(folder, received), 'utf8'), 'hello')
  await writeFile(join(folder, shop, 'myelin.toml'), '[rates]\nburst = 6000')
  assert.match(await run(shop, 'config reload'), /rates\.burst/)
  for (const { lines } of [...first, ...second])
    assert.ok(!lines.join('\n').includes(address.slice(0, 48)), 'the caller key is in a log')
})
