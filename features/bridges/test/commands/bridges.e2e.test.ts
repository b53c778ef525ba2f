// Bridges as processes of their own, between an agent that has trusted them with a role and programs
// that speak another protocol.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { freePort, skipWithoutTool, verifies } from '@myelin/testkit'
import { startBroker } from '../brokers.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-bridges-'))
const homeOf = (name: string) => [
  '--home',
  join(folder, name),
  '--config',
  join(folder, `${name}.toml`),
]
const myelin = (name: string, ...words: string[]) => runMyelin([...words, ...homeOf(name)])
const opened: AsyncDisposable[] = []

before(async () => {
  await start('bob', ['up'])
})
after(async () => {
  for (const one of opened.reverse()) await one[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

async function start(name: string, words: readonly string[], environment = {}) {
  const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
  await runMyelin(['init', '--name', name, ...listen, ...homeOf(name)])
  const agent = startMyelin([...words, ...homeOf(name)], { environment })
  opened.push(agent)
  await agent.line(/^address/)
  return agent
}

/** Lets a bridge and bob know each other. Bob gives the bridge a role, and the bridge gives bob his name. */
async function introduce(name: string, role = 'member'): Promise<string> {
  const { stdout } = await myelin('bob', 'invite', '--role', role)
  const joined = await myelin(name, 'join', stdout.trim(), '--json')
  assert.equal(joined.code, 0, joined.stderr)
  const { agent } = JSON.parse(joined.stdout) as { agent: string }
  await myelin(name, 'trust', 'add', agent, '--name', 'bob')
  return agent
}

test('programs that speak HTTP send, ask and hear', async () => {
  verifies('R117')
  const bridge = await start('web', ['bridge', 'http', '--port', '0'])
  const url = (await bridge.line(/^bridge at/)).replace('bridge at ', '').trim()
  const agent = await introduce('web')
  const tokenFile = join(folder, 'web', 'myelin-bridge-token')
  assert.equal(statSync(tokenFile).mode & 0o077, 0)
  const authorization = `Bearer ${readFileSync(tokenFile, 'utf8').trim()}`
  const post = (path: string, body: string, headers = {}) =>
    fetch(`${url}${path}`, { method: 'POST', body, headers: { authorization, ...headers } })
  const echoed = await post('/ask/bob/echo', 'hello')
  assert.deepEqual([echoed.status, await echoed.text()], [200, 'hello'])
  const events = await fetch(`${url}/from`, { headers: { authorization } })
  const heard = events.body?.pipeThrough(new TextDecoderStream()).getReader()
  const next = async (): Promise<{ [name: string]: string }> => {
    for (;;) {
      const { value = '', done } = (await heard?.read()) ?? {}
      const data = /^data: (.*)$/m.exec(value)?.[1]
      if (data !== undefined) return JSON.parse(data)
      assert.ok(!done)
    }
  }
  const sending = myelin('bob', 'send', 'web', 'data', 'good morning')
  assert.deepEqual(await next(), {
    from: 'bob',
    agent,
    type: 'data',
    payload: 'good morning',
    encoding: 'text',
  })
  assert.equal((await sending).code, 0)
  const asking = myelin('bob', 'request', 'web', 'data', 'how are you?')
  const { answerTo = '' } = await next()
  assert.equal((await post(answerTo, 'fine')).status, 204)
  assert.equal((await asking).stdout, 'fine')
  await heard?.cancel()
  // Bad input and strangers.
  assert.equal((await post('/to/nobody/data', 'x')).status, 404)
  assert.equal((await post('/to/bob/ping', 'x')).status, 400)
  assert.equal((await post('/nowhere', 'x')).status, 404)
  assert.equal((await post('/to/%zz/data', 'x')).status, 400)
  assert.equal((await post('/to/bob/data', 'x', { origin: 'http://evil.example' })).status, 403)
  assert.equal((await post('/to/bob/data', 'x', { authorization: 'Bearer x' })).status, 401)
  assert.equal((await fetch(`${url}/from`)).status, 401)
})

test('a bridge can send what its role allows, and nothing else', { tags: ['slow'] }, async () => {
  const bridge = await start('guest', ['bridge', 'http', '--port', '0'], {
    BRIDGE_TOKEN: 'secret',
  })
  const url = (await bridge.line(/^bridge at/)).replace('bridge at ', '').trim()
  await introduce('guest', 'observer')
  const authorization = 'Bearer secret'
  const post = (path: string, headers = {}) =>
    fetch(`${url}${path}`, { method: 'POST', body: 'x', headers })
  assert.equal((await post('/ask/bob/echo')).status, 401)
  assert.equal((await post('/ask/bob/echo', { authorization })).status, 200)
  const refused = await post('/to/bob/data', { authorization })
  assert.equal(refused.status, 403, await refused.text())
})

test('programs at an MQTT broker send, ask and hear', {
  tags: ['slow'],
  skip: skipWithoutTool('mosquitto'),
}, async () => {
  const port = await freePort()
  const config = join(folder, 'mosquitto.conf')
  writeFileSync(config, `listener ${port} 127.0.0.1\nallow_anonymous true\n`)
  opened.push(await startBroker('mosquitto', ['-c', config], port))
  const address = `mqtt://127.0.0.1:${port}`
  const bridge = await start('sensors', ['bridge', 'mqtt', address])
  await bridge.line(/^bridge to/)
  await introduce('sensors')
  const { connectAsync } = await import('mqtt')
  const client = await connectAsync(address, { protocolVersion: 5 })
  try {
    const arrived = new Map<string, (text: string) => void>()
    const at = (topic: string) => new Promise<string>((resolve) => arrived.set(topic, resolve))
    client.on('message', (topic, payload, { properties }) => {
      arrived.get(topic)?.(String(payload))
      const { responseTopic } = properties ?? {}
      if (responseTopic !== undefined) client.publish(responseTopic, 'fine')
    })
    await client.subscribeAsync(['mine', 'myelin/from/#'])
    const echoed = at('mine')
    const properties = { responseTopic: 'mine' }
    await client.publishAsync('myelin/to/bob/echo', 'hello', { properties })
    assert.equal(await echoed, 'hello')
    const heard = at('myelin/from/bob/data')
    assert.equal((await myelin('bob', 'send', 'sensors', 'data', 'wake up')).code, 0)
    assert.equal(await heard, 'wake up')
    const { stdout } = await myelin('bob', 'request', 'sensors', 'data', 'how are you?')
    assert.equal(stdout, 'fine')
    const failed = at('mine')
    await client.publishAsync('myelin/to/nobody/data', 'x', { properties })
    assert.match(await failed, /nobody/)
    assert.match(
      (await myelin('sensors', 'status', '--json')).stdout,
      /connected to the MQTT broker/,
    )
    bridge.kill('SIGKILL')
    await bridge.exit
    const kept = at('mine')
    await client.publishAsync('myelin/to/stranger/data', 'x', { qos: 1, properties })
    opened.push(startMyelin(['bridge', 'mqtt', address, ...homeOf('sensors')]))
    assert.match(await kept, /stranger/, 'a restarted bridge answers what has waited at the broker')
  } finally {
    await client.endAsync(true)
  }
})

test('programs at a NATS server send, ask and hear', {
  tags: ['slow'],
  skip: skipWithoutTool('nats-server'),
}, async () => {
  const port = await freePort()
  opened.push(await startBroker('nats-server', ['-a', '127.0.0.1', '-p', String(port)], port))
  const bridge = await start('plant', ['bridge', 'nats', `nats://127.0.0.1:${port}`])
  await bridge.line(/^bridge to/)
  await introduce('plant')
  const { connect } = await import('@nats-io/transport-node')
  const client = await connect({ servers: `127.0.0.1:${port}` })
  try {
    assert.equal((await client.request('myelin.to.bob.echo', 'hello')).string(), 'hello')
    const failed = await client.request('myelin.to.nobody.data', 'x')
    assert.match(failed.headers?.get('Nats-Service-Error') ?? '', /nobody/)
    const messages = client.subscribe('myelin.from.bob.data')
    await client.flush()
    const heard = messages[Symbol.asyncIterator]()
    assert.equal((await myelin('bob', 'send', 'plant', 'data', 'wake up')).code, 0)
    assert.equal((await heard.next()).value?.string(), 'wake up')
    const asking = myelin('bob', 'request', 'plant', 'data', 'how are you?')
    const question = (await heard.next()).value
    question?.respond('fine')
    assert.equal((await asking).stdout, 'fine')
  } finally {
    await client.close()
  }
})
