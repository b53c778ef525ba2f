// Shares and forwards that are stored in the agent.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect, createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Machine, until } from '@myelin/fixtures/duties/machine'
import { type Loose, puppetCommand } from '@myelin/fixtures/shares/line-client'
import { freePort } from '@myelin/testkit'
import { pair } from './machines.ts'

const slow = { tags: ['slow'] }
const listed = async (at: Machine) => JSON.parse(await at.ok('share', 'list', '--json')).shares
const states = async (at: Machine) =>
  Object.fromEntries((await listed(at)).map((one: Loose) => [one.share, one.state]))
const say = (at: Machine, line: string, ...more: string[]) => at.ok(...line.split(' '), ...more)
const get = async (port: number) => (await fetch(`http://127.0.0.1:${port}`)).text()

async function target(opened: AsyncDisposableStack): Promise<number> {
  const server = opened.use(createServer((_, response) => response.end('model')))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

test('stored shares and forwards are back after a kill, in either order', slow, async () => {
  await using scene = await pair()
  const { ann, bob, opened } = scene
  await say(ann, 'mcp share it --to bob --store --env KEY=hidden --', ...puppetCommand)
  await say(ann, `port share llm ${await target(opened)} --to bob --store`)
  await say(ann, 'file receive incoming --from bob --quota 1MB --store')
  const stored = JSON.parse(await say(bob, 'port use ann/llm --store --json'))
  assert.deepEqual([stored.isRunning, await states(bob)], [false, { [stored.share]: 'stopped' }])
  const port = Number(stored.share.split('/')[1])
  await say(bob, 'port use ann/llm --store')
  assert.equal((await listed(bob)).length, 1)
  fs.writeFileSync(join(bob.folder, 'note'), 'text')

  for (const [first, second] of [
    [bob, ann],
    [ann, bob],
  ] as const) {
    await Promise.all([ann.kill(), bob.kill()])
    await first.up()
    await second.up()
    assert.equal(await get(port), 'model')
    const client = scene.use()
    await client.initialize()
    assert.equal((await client.tool('seen')).environment.KEY, 'hidden')
    await client.tool('print', { error: 'a line of the server\n' })
    await say(bob, 'file send ann note')
  }
  const shown = await say(ann, 'share show it')
  assert.match(shown, /bob: a line of the server/)
  const status = (await ann.run('status')).stdout
  assert.match(status, /mcp\/it for bob/)
  assert.doesNotMatch(`${shown}${status}${await say(ann, 'share list --json')}`, /hidden/)
  assert.doesNotMatch(ann.log.join(), /hidden|a line of the server/)
  assert.match((await ann.run('port', 'share', 'llm', '1')).stderr, /share remove port\/llm/)

  fs.rmSync(join(ann.folder, 'incoming'), { recursive: true })
  assert.match(
    (await bob.run('file', 'send', 'ann', 'note')).stderr,
    /folder of the share is missing/,
  )

  await say(ann, 'end shares --yes')
  assert.deepEqual(await listed(ann), [])
  await assert.rejects(get(port))
  assert.match((await bob.run('status')).stdout, /last connection through forward.*no port "llm"/)
})

test(
  'a change or removal takes effect at once, and a failed one changes nothing',
  slow,
  async () => {
    await using scene = await pair()
    const { ann, bob, opened } = scene
    await bob.up()
    const [llm, port] = [await target(opened), await freePort()]
    await say(ann, `port share llm ${llm} --to bob --store`)
    await say(bob, `port use ann/llm --port ${port} --store`)
    const held = connect(port, '127.0.0.1').on('error', () => {})
    const ask = async () => {
      held.write('GET / HTTP/1.1\r\nHost: it\r\n\r\n')
      assert.match(`${await once(held, 'data')}`, /200 OK/)
    }
    await ask()
    await ann.call('share-change', {
      share: 'llm',
      addedPeers: [],
      droppedPeers: [],
      addedRoles: ['worker'],
      droppedRoles: [],
    })
    await ask()
    for (const line of [
      'share change llm --add-role nobody',
      'share change llm --drop eva',
      'share remove other',
      `port share llm ${llm} --role nobody --store`,
    ])
      assert.notEqual((await ann.run(...line.split(' '))).code, 0, line)
    assert.equal(await get(port), 'model')

    const last = connect(port, '127.0.0.1').on('error', () => {})
    last.write('GET / HTTP/1.1\r\n')
    const closed = once(last, 'error')
    await until(async () => assert.doesNotMatch((await ann.run('status')).stdout, /connections: 0/))
    await say(ann, 'share change port/llm --drop bob')
    assert.equal((await closed)[0].code, 'ECONNRESET')
    assert.doesNotMatch(await say(bob, 'offers ann'), /llm/)
    await say(ann, 'share change llm --add bob --pause')
    assert.doesNotMatch(await say(bob, 'offers ann'), /llm/)
    await say(ann, 'share change llm --resume')
    assert.equal(await get(port), 'model')
    assert.match(
      await say(ann, `port share llm ${llm} --role member --store`),
      /^replaced port\/llm/,
    )
    assert.deepEqual((await listed(ann))[0].peers, [])
    await say(bob, `share remove ${port}`)
    await assert.rejects(once(connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' })
  },
)

test(
  'a right goes with its key, and neither a name nor a backup brings it back',
  slow,
  async () => {
    await using scene = await pair()
    const { ann, bob } = scene
    await say(ann, 'port share llm 1 --to bob --store')
    await say(ann, 'backup saved')
    const removed = JSON.parse(await say(ann, 'trust remove bob --json')).agent
    assert.deepEqual((await listed(ann))[0].peers, [])
    await say(ann, `trust add ${removed} --name bob`)
    assert.doesNotMatch(await say(bob, 'offers ann'), /llm/)

    await say(ann, 'share change llm --add bob')
    await bob.lose()
    await say(bob, 'init --name bob')
    await bob.ok('join', (await ann.ok('invite')).trim())
    await ann.kill()
    await ann.up()
    assert.doesNotMatch(await say(bob, 'offers ann'), /llm/)

    await ann.kill()
    await say(ann, `share change llm --drop ${removed}`)
    await say(ann, 'restore saved --to later --after .myelin')
    assert.deepEqual(
      JSON.parse(await say(ann, 'share list --json --home later')).shares[0].peers,
      [],
    )
    fs.rmSync(ann.home, { recursive: true })
    assert.match(await say(ann, 'restore saved'), /myelin share change port\/llm --resume$/m)
    await ann.up()
    assert.deepEqual(await states(ann), { 'port/llm': 'paused' })
  },
)

test(
  'a share that cannot start is reported and tried again, and holds up no other',
  slow,
  async () => {
    await using scene = await pair()
    const { ann, opened } = scene
    const port = await freePort()
    await say(ann, 'file receive disk/incoming --from bob --quota 1MB --store')
    await say(ann, `port use bob/none --port ${port} --store`)
    for (const name of ['cut', 'open', 'well']) await say(ann, `mcp share ${name} --store -- cat`)
    await ann.kill()
    const fileOf = (name: string) => join(ann.home, 'myelin-shares', `mcp-${name}.json`)
    fs.truncateSync(fileOf('cut'), 40)
    fs.chmodSync(fileOf('open'), 0o666)
    fs.renameSync(join(ann.folder, 'disk'), join(ann.folder, 'unmounted'))
    const rival = opened.adopt(
      createTcpServer().listen(port, '127.0.0.1'),
      (one) => void one.close(),
    )
    await ann.up()
    const broken = { 'mcp/cut': 'damaged', 'mcp/open': 'damaged', 'mcp/well': 'running' }
    const late = (state: string) => ({ 'files/inbox': state, [`forward/${port}`]: state })
    assert.deepEqual(await states(ann), { ...broken, ...late('waiting') })
    const { code, stdout } = await ann.run('status')
    assert.equal(code, 1)
    assert.match(stdout, /files\/inbox does not run: .*is missing/)

    fs.renameSync(join(ann.folder, 'unmounted'), join(ann.folder, 'disk'))
    rival.close()
    // `share list` would try them again, and `status` does not.
    await until(async () => assert.doesNotMatch((await ann.run('status')).stdout, /missing|EADDR/))
    assert.deepEqual(await states(ann), { ...broken, ...late('running') })
    const { unchecked } = JSON.parse((await ann.run('trust', 'remove', 'bob', '--json')).stdout)
    assert.equal(unchecked.length, 2)
    for (const name of ['cut', 'open']) await say(ann, `share remove ${name}`)
    assert.deepEqual(Object.keys(await states(ann)), ['files/inbox', 'mcp/well'])
  },
)

test('the passphrase of the home encrypts the command and its variables', slow, async () => {
  await using scene = await pair({ MYELIN_PASSPHRASE: 'a long passphrase' })
  const { ann, bob } = scene
  await bob.up()
  await say(ann, 'mcp share it --to bob --store --env KEY=hidden --', ...puppetCommand)
  const { sealed } = JSON.parse(
    fs.readFileSync(join(ann.home, 'myelin-shares/mcp-it.json'), 'utf8'),
  )
  assert.doesNotMatch(Buffer.from(sealed.secrets, 'base64url').toString(), /hidden|puppet/)
  await ann.kill()
  await ann.up()
  const client = scene.use()
  await client.initialize()
  assert.equal((await client.tool('seen')).environment.KEY, 'hidden')
})
