// Logins, TLS and the settings of the servers that keep queues.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { NatsLink, readBrokerAddress, streamSubject } from '@myelin/engines/brokers'
import { brokerScene, nats, redis } from '@myelin/fixtures/jobs/broker-scene'
import { natsServer, redisServer, synced } from '@myelin/fixtures/servers/servers'
import { eventually, freePort } from '@myelin/testkit'
import { NatsStreams, type StreamInfo } from '../src/brokers/nats-streams.ts'

const skip = redis.skip || nats.skip

async function runAt(t: TestContext, url: string): Promise<unknown> {
  const { submitter } = await brokerScene(t, url)
  const job = await submitter.jobs.submit('echo', 'through')
  submitter.jobs.work('echo', ({ input }) => input)
  const result = await job.result()
  await submitter.close()
  return result
}

test('both brokers take TLS and a password from a file, and say what is wrong', {
  skip,
}, async (t) => {
  await using first = await natsServer(
    'IP:127.0.0.1',
    'authorization { user: ann, password: right }',
  )
  const [ca, port] = [first.authority, await freePort()]
  await using _second = await redisServer([
    ...[...synced, '--tls-port', `${port}`, '--tls-auth-clients', 'no', '--tls-cert-file', ca],
    ...['--tls-key-file', join(first.folder, 'key.pem'), '--requirepass', 'right'],
    ...['--user', 'ann', 'on', '>right', '~*', '&*', '+@all'],
  ])
  const login = (password: string) => {
    writeFileSync(join(first.folder, password), `${password}\n`)
    return `password-file=${join(first.folder, password)}`
  }
  for (const server of [first.url, `rediss://127.0.0.1:${port}`]) {
    const url = server.replace('//', '//ann@')
    assert.equal(await runAt(t, `${url}?ca=${ca}&${login('right')}`), 'through')
    const [code, password] = ['JOB_FORBIDDEN', /check user, password/]
    await assert.rejects(runAt(t, `${url}?ca=${ca}&${login('wrong')}`), { code, message: password })
    await assert.rejects(runAt(t, `${server}?ca=${ca}`), { code, message: password })
    await assert.rejects(runAt(t, `${url}?${login('right')}`), { code, message: /ca=/ })
  }
})

test('a Redis that confirms jobs before they are on disk is refused', { skip }, async (t) => {
  await using server = await redisServer(['--appendonly', 'yes'])
  await assert.rejects(runAt(t, server.url), { code: 'JOB_STORE', message: /appendfsync always/ })
})

test('a NATS that does not return the check value is not blamed on the key', {
  skip,
}, async (t) => {
  await using server = await natsServer()
  const { submitter, space, settings } = await brokerScene(t, server.url)
  const parts = { clock: systemClock, logger: silentLogger, reset: () => {} }
  await using link = await NatsLink.load(await readBrokerAddress(settings.at), parts)
  const streams = new NatsStreams(link, space)
  const [name, subjects] = [streams.nameOf('STATE'), [`${streams.prefix}.state.>`]]
  // Such a stream drops what no consumer waits for.
  await link.ensureStream({ name, subjects, retention: 'interest' })
  const expected = { code: 'JOB_UNREACHABLE', message: /does not return the check value/ }
  await assert.rejects(submitter.jobs.submit('echo', 1, { timeoutMs: 2000 }), expected)
})

test('a full Redis takes no new jobs, and finishes those that it has', { skip }, async (t) => {
  await using server = await redisServer([...synced, '--maxmemory', '3mb'])
  const { jobs } = (await brokerScene(t, server.url)).submitter
  const first = await jobs.submit('fill', new Uint8Array(100_000))
  const fill = async () => {
    for (;;) await jobs.submit('fill', new Uint8Array(100_000))
  }
  await assert.rejects(fill(), { code: 'JOB_FULL', message: /maxmemory/ })
  jobs.work('fill', ({ input }) => input)
  assert.deepEqual(await first.result(), new Uint8Array(100_000))
})

test('an agent passes over a server of NATS that is down', { skip }, async (t) => {
  await using server = await natsServer()
  const url = server.url.replace('//', `//127.0.0.1:${await freePort()},`)
  assert.equal(await runAt(t, url), 'through')
})

test('the first agent at a cluster of NATS makes replicated streams', { skip }, async (t) => {
  const ports = [await freePort(), await freePort(), await freePort()]
  const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`)
  const hosts: string[] = []
  for (const port of ports) {
    const cluster = `cluster { name: jobs, listen: "127.0.0.1:${port}", routes: [${routes}] }`
    const server = await natsServer(undefined, `server_name: n${port}\n${cluster}`)
    t.after(() => server[Symbol.asyncDispose]())
    hosts.push(new URL(server.url).host)
  }
  const address = await readBrokerAddress(`nats://${hosts}`)
  const parts = { clock: systemClock, logger: silentLogger, reset: () => {} }
  let counts: readonly unknown[] = []
  const make = async () => {
    await using link = await NatsLink.load(address, parts)
    const streams = new NatsStreams(link, 'first')
    await streams.make()
    const info = await streams.api<StreamInfo>(streamSubject('INFO', streams.nameOf('RECORDS')), {})
    counts = [info?.config.num_replicas, link.replicatesSafely ? 3 : 1]
    return true
  }
  // It fails until the servers have elected a leader.
  await eventually(() => make().catch(() => false))
  assert.equal(counts[0], counts[1])
})

test('an address that cannot be used is refused without being repeated', async (t) => {
  const { jobs } = (await brokerScene(t, `redis://127.0.0.1:${await freePort()}`)).submitter
  for (const at of ['amqp://ann:secret@host', 'redis://ann:secret@a,b', 'nats://a?secret=1'])
    await assert.rejects(jobs.list({ at }), { code: 'JOB_INPUT', message: /^(?!.*secret)/ })
})
