// The functions of myelin.h with an embedded agent, through the driver of the compliance cases.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, sign } from 'node:crypto'
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { registerBytes } from '@myelin/feature'
import { agentIdOf } from '@myelin/identity'
import { eventually, verifies } from '@myelin/testkit'
import { Driver } from '../../compliance/driver.ts'
import { runIn } from '../../compliance/example.ts'
import { buildLibrary, newFolder, openDesk, skipWithoutEngine } from './app-scene.ts'

verifies('R250')

const folder = resolve(import.meta.dirname, '..')
const built = newFolder({ after })
const options = { skip: skipWithoutEngine(), tags: ['slow'] }

before(async () => {
  if (options.skip) return
  await buildLibrary(built)
  const cc = ['cc', '-g', '-fsanitize=address,undefined', '-fno-sanitize-recover']
  const renamed = ['-Dmyelin_connect=connect_embedded', '-c', '-o', join(built, 'driver.o')]
  await runIn(folder, [...cc, ...renamed, 'compliance/driver.c'])
  const own = [
    'myelin_jobs.c',
    'compliance/long_work.c',
    'compliance/readers.c',
    'test/embedded_driver.c',
  ]
  const linked = ['driver.o', 'libmyelin_embed.a'].map((name) => join(built, name))
  await runIn(folder, [...cc, '-o', join(built, 'driver'), ...own, ...linked, '-lm', '-pthread'])
})

/** A program, and a function that runs a command in it and compares the result. */
function openProgram(t: TestContext, environment: NodeJS.ProcessEnv = {}) {
  const driver = new Driver([join(built, 'driver')], { ...environment, PATH: built })
  t.after(() => driver.kill())
  const run = async (command: string, expected: string | RegExp = 'ok') => {
    const result = await driver.run(command)
    if (typeof expected === 'string') assert.equal(result, expected)
    else assert.match(result, expected)
    return result.slice('ok '.length)
  }
  const call = async (method: string, parameters = {}) =>
    JSON.parse(await run(`call ${method} ${JSON.stringify(parameters)}`, /^ok /))
  return { driver, run, call }
}

test('requests, streams, topics and mail work, and nothing leaks', options, async (t) => {
  const { desk, notes } = await openDesk(t)
  const { driver, run, call } = openProgram(t)
  for (const type of ['echo', 'words', 'letter']) registerBytes(desk, type)
  desk.handle('echo', ({ payload }) => payload)
  desk.handle('words', async function* () {
    yield* ['one', 'two'].map(utf8Encode)
  })
  desk.handleStream('echo', async (stream) => {
    for await (const piece of stream) if (!stream.write(piece.slice())) await stream.drained()
    await stream.finish()
  })
  await run('connect - - -')
  await run('call join {"token":"nonsense"}', 'error BROWSER_JOIN')
  await run('call invite', 'error NODE_DOOR')
  await run('send desk note early', 'error NODE_PEER')
  assert.equal(
    (await call('join', { token: await desk.invite({ roles: ['subscriber'] }) })).agent,
    desk.id,
  )
  const { agent: id } = await call('status')
  await run('request desk echo 0 *300000', 'ok echo *300000')
  await run('ask-stream desk words -')
  for (const part of ['words one', 'words two', 'end']) await run('part', `ok ${part}`)
  for (const command of ['stream desk echo', 'write *200000', 'end']) await run(command)
  await run('read', 'ok *200000')
  await run('mail desk note stored hello', 'ok stored')
  await eventually(() => notes.includes('hello'))
  await run('handle greet')
  await assert.rejects(desk.request(id, 'greet', utf8Encode('refuse')), /not today/)
  await run('next', 'ok greet refuse')
  await run('subscribe news')
  await eventually(() => desk.topics.publish('news', utf8Encode('rain')).catch(() => false))
  await run('next', 'ok news rain')
  // The program has not named this type when its mail arrives.
  await desk.mail.send(id, 'letter', utf8Encode('dear app'))
  await run('inbox letter')
  await run('next', 'ok letter dear app')
  await run('anycast pool echo x', 'error NODE_CONFIGURATION')
  await call('trust-remove', { agent: 'desk' })
  await run(`request ${desk.id} echo 0 x`, 'error NODE_PEER')
  await driver[Symbol.asyncDispose]()
})

test('mail that was posted without a session leaves after a crash', options, async (t) => {
  const { desk, notes } = await openDesk(t)
  const home = join(newFolder(t), 'phone')
  const first = openProgram(t)
  await first.run(`connect ${home} - -`)
  await first.call('join', { token: await desk.invite() })
  await first.run('close')
  assert.equal(statSync(home).mode & 0o077, 0)
  assert.equal(statSync(join(home, 'agent.store')).mode & 0o077, 0)
  const offline = openProgram(t, { HOST: 'no-dial' })
  await offline.run(`connect ${home} - -`)
  const texts = Array.from({ length: 12 }, (_, i) => `note ${i}`)
  for (const text of texts) await offline.run(`mail desk note none ${text}`)
  offline.driver.kill()
  await eventually(async () => (await first.driver.run(`connect ${home} - -`)) === 'ok')
  await eventually(() => notes.length >= texts.length)
  assert.deepEqual(notes, texts)
  rmSync(home, { recursive: true })
  await first.run('mail desk note none lost', 'error EMBEDDED_HOME')
  await first.driver[Symbol.asyncDispose]()
})

test('an agent does not start without a usable home or random bytes', options, async (t) => {
  const place = newFolder(t)
  const { driver, run } = openProgram(t)
  await run(`connect ${place}/missing/phone - -`, 'error EMBEDDED_HOME')
  mkdirSync(join(place, 'desk'))
  writeFileSync(join(place, 'desk', 'home.db'), '')
  await run(`connect ${place}/desk - -`, 'error EMBEDDED_HOME')
  writeFileSync(join(place, 'agent.store'), '')
  await run(`connect ${place} - -`, 'error EMBEDDED_DAMAGED')
  await driver[Symbol.asyncDispose]()
  await openProgram(t, { HOST: 'no-random' }).run('connect - - -', 'error EMBEDDED_HOST')
})

test('an agent has the identity of a key that its app keeps', options, async (t) => {
  const { desk } = await openDesk(t, '/ip6/::1/tcp/0').catch(() => openDesk(t))
  const place = newFolder(t)
  const pipes = { MESSAGES: join(place, 'messages'), SIGNATURES: join(place, 'signatures') }
  execFileSync('mkfifo', Object.values(pipes))
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const raw = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32)
  const signing = (async () => {
    for (let asked = await readFile(pipes.MESSAGES); asked.length > 0; ) {
      await writeFile(pipes.SIGNATURES, sign(null, asked, privateKey))
      asked = await readFile(pipes.MESSAGES)
    }
  })()
  try {
    const { run, call } = openProgram(t, { HOST: raw.toString('hex'), ...pipes })
    await run(`connect ${place}/phone - -`)
    await call('join', { token: await desk.invite() })
    await run('request desk greet 0 you', 'ok greet Welcome, you')
    assert.equal(desk.peers()[0]?.agent, agentIdOf(raw))
    await run('close')
  } finally {
    await Promise.all([writeFile(pipes.MESSAGES, ''), signing])
  }
  await openProgram(t).run(`connect ${place}/phone - -`, 'error EMBEDDED_HOST')
})

test('groups and vaults are shared with Node.js, and outlast a crash', options, async (t) => {
  const { desk } = await openDesk(t)
  const home = join(newFolder(t), 'phone')
  const first = openProgram(t)
  await first.run(`connect ${home} - -`)
  await first.call('join', { token: await desk.invite() })
  const { agent: id } = await first.call('status')
  const team = await desk.groups.create('team')
  await team.invite(id)
  await eventually(async () => (await first.call('group-list')).invitations.length === 1)
  await first.call('group-accept', { group: 'team' })
  await first.call('vault-create', { vault: 'board' })
  await first.call('vault-set', { vault: 'board', key: 'task', value: 'water the plants' })
  await first.call('vault-permit', { vault: 'board', agent: 'desk', rights: ['read', 'write'] })
  const board = await desk.vault.join('board', { from: id })
  await eventually(() => board.get('task') === 'water the plants')
  first.driver.kill()
  await eventually(() => desk.peers().length === 0)

  await board.set('done', true)
  await team.send('data', utf8Encode('while you were off'))
  const { driver, run, call } = openProgram(t)
  await eventually(async () => (await driver.run(`connect ${home} - -`)) === 'ok')
  assert.equal((await call('vault-get', { vault: 'board', key: 'task' })).value, 'water the plants')
  await eventually(async () => (await call('vault-get', { vault: 'board', key: 'done' })).value)
  const { message } = await eventually(async () => {
    const next = await call('group-next', { group: 'team', timeoutMs: 5000 })
    return next.message !== undefined && next
  })
  assert.equal(Buffer.from(message.payload, 'base64url').toString(), 'while you were off')
  await call('group-send', { group: 'team', type: 'data', payload: 'AQID' })
  for await (const { payload, ack } of team.messages()) {
    await ack()
    assert.deepEqual([...payload], [1, 2, 3])
    break
  }
  await run('reader group team {"attemptsMax":2}')
  await team.send('data', utf8Encode('break'))
  await run('next', /^ok id break cursor=\d+ attempts=0$/)
  await run('next', /^ok id break cursor=\d+ attempts=1$/)
  await run('reader group team {"deadLetters":true}')
  await run('next', /^ok id break /)
  await run('reader topic news {}', 'error NODE_DOOR')
  await run('follow vault-transaction {"vault":"board"}')
  const { transaction } = JSON.parse(await run('part', /^ok /))
  await call('vault-get', { vault: 'board', key: 'task', transaction })
  await call('vault-commit', { vault: 'board', transaction, changes: [] })
  await run('stop')
  await run('follow vault-changes {"vault":"board"}')
  await board.set('next', 1)
  await run('part', /"key":"next"/)
  await call('group-propose', { group: 'team', question: 'Lunch?', forMs: 600_000 })
  await eventually(() => team.ballots.list().length === 1)
  for (const method of ['withdraw', 'promote', 'elect'])
    await run(`call group-${method} {"group":"none","agent":"${id}"}`, 'error GROUP_UNKNOWN')
  await call('group-forget', { group: 'team' })
  assert.deepEqual((await call('group-list')).groups, [])
  await driver[Symbol.asyncDispose]()
})
