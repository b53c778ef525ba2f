// How a question finds a server that answers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { errorOfFault, readFault } from '../src/key-values/etcd-faults.ts'
import { Failover } from '../src/key-values/failover.ts'
import { Trouble, type TroubleKind } from '../src/key-values/trouble.ts'

/** Each server answers after so many ms, or fails. */
function scene(servers: Readonly<Record<string, number | TroubleKind>>) {
  const clock = new VirtualClock()
  const failover = new Failover('the store', Object.keys(servers), clock)
  const asked: string[] = []
  const ask = async (forMs: number) => {
    const outcome = failover
      .ask(async (server, signal) => {
        asked.push(server)
        const does = servers[server] ?? 0
        if (typeof does === 'string') throw new Trouble(does, `${server} is ${does}`)
        await sleep(clock, does, signal)
        return server
      })
      .catch((error) => `${error.code} ${error.kind} ${error.message}`)
    let found = 'nothing yet'
    void outcome.then((said) => {
      found = said
    })
    await clock.advance(forMs)
    return found
  }
  return { ask, asked, failover }
}

const never = 1e9

test('after a second of silence the next server answers, and is asked first from then on', async () => {
  const { ask, asked } = scene({ a: never, b: 1, c: 1 })
  assert.equal(await ask(1010), 'b')
  assert.equal(await ask(10), 'b')
  assert.deepEqual(asked, ['a', 'b', 'b'])
})

test('servers that are all slow still get their answer through', async () => {
  assert.equal(await scene({ a: never, b: 6000, c: 6000 }).ask(7010), 'b')
})

test('a server without a leader is passed over at once', async () => {
  assert.equal(await scene({ a: 'unsure', b: 'down', c: 1 }).ask(10), 'c')
})

test('servers without a leader are asked until the time is over', async () => {
  const { ask } = scene({ a: 'unsure', b: 'down' })
  assert.equal(await ask(9000), 'nothing yet')
  assert.match(await ask(10_000), /^CONSENSUS_NO_QUORUM recoverable .*a is unsure; b is down$/)
})

test('a call fails at once if all servers are down, and for good if the others refuse', async () => {
  assert.match(await scene({ a: 'down', b: 'down' }).ask(10), /^CONSENSUS_NO_QUORUM recoverable/)
  assert.match(await scene({ a: 'down', b: 'refused' }).ask(10), /^CONSENSUS_REFUSED usage/)
})

test('a refusal that comes slowly is still a refusal', async () => {
  const clock = new VirtualClock()
  const asked = new Failover('the store', ['a'], clock).ask(async () => {
    await sleep(clock, 1200)
    throw new Trouble('refused', 'wrong password')
  })
  const refused = assert.rejects(asked, { code: 'CONSENSUS_REFUSED', message: /wrong password$/ })
  await clock.advance(3000)
  await refused
})

test('no other server is asked while a long answer is arriving', async () => {
  const clock = new VirtualClock()
  const asked: string[] = []
  const answer = new Failover('the store', ['a', 'b'], clock).ask(async (server, _, progress) => {
    asked.push(server)
    for (let i = 0; i < 8; i += 1) await sleep(clock, 500).then(progress)
  })
  await clock.advance(6000)
  await answer
  assert.deepEqual(asked, ['a'])
})

test('closing ends the questions that are open', async () => {
  const { ask, failover } = scene({ a: never })
  const asked = ask(0)
  failover.close()
  assert.match(await asked, /^CONSENSUS_CLOSED/)
})

test('a refusal of etcd keeps its words, and gets a mend', () => {
  const commonName = 'CommonName of client sending a request against gateway will be ignored'
  for (const [status, text, kind, said] of [
    [400, `${commonName}\n`, 'refused', /CommonName of client.*without a common name/],
    [404, '404 page not found', 'refused', /enable-grpc-gateway/],
    [400, 'Client sent an HTTP request to an HTTPS server.', 'refused', /etcds:/],
    [503, '{"code":14,"message":"etcdserver: no leader"}', 'unsure', /^etcdserver: no leader$/],
    [429, '{"code":8,"message":"etcdserver: too many requests"}', 'unsure', /too many/],
    [502, '<h1>Bad Gateway</h1>', 'unsure', /502.*Bad Gateway/],
  ] as const) {
    const error = errorOfFault('etcd', readFault(status, text))
    assert.equal(error instanceof Trouble && error.kind, kind, text)
    assert.match(error.message, said)
  }
})
