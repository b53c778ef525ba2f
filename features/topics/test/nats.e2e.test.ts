import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { nats } from '@myelin/fixtures/jobs/broker-scene'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { freePort } from '@myelin/testkit'
import { brokerSuite } from './broker-suite.ts'
import { payloadsOf, publish, take, topicScene } from './topic-scene.ts'

await brokerSuite(nats)

const options = { skip: nats.skip, timeout: 90_000 }

async function monitoredServer(settings: string, jetStream = '') {
  const monitor = `127.0.0.1:${await freePort()}`
  const server = await natsServer(undefined, `http: "${monitor}"\n${settings}`, jetStream)
  const facts = async (page: 'varz' | 'jsz') =>
    (await (await fetch(`http://${monitor}/${page}`)).json()) as Record<string, unknown>
  return Object.assign(server, { facts })
}

test('a reader that is far behind is no slow consumer', options, async (t) => {
  await using server = await monitoredServer('max_payload: 2MB\nmax_pending: 3MB')
  const { ann, bob } = await topicScene(t, server.url)
  await ann.topics.retain('scans')
  // Some exceed a whole pull.
  const scans = Array.from({ length: 60 }, (_, at) => `${at}`.padEnd(at % 20 ? 500_000 : 1.5 * mib))
  for (const scan of scans) await publish(ann, 'scans', scan)
  const taken = await take(await bob.topics.inbox('scans'), scans.length)
  assert.deepEqual(payloadsOf(taken).map(Number), [...scans.keys()])
  assert.equal((await server.facts('varz')).slow_consumers, 0)
})

test(
  'a topic that NATS cannot reserve names bytesMax, and leaves no stream',
  options,
  async (t) => {
    await using server = await monitoredServer('', 'max_file_store: 300MB')
    const { ann } = await topicScene(t, server.url)
    await ann.topics.retain('first')
    const refusal = { code: 'TOPIC_STORE', message: /lower bytesMax.*max_file_store/ }
    await assert.rejects(ann.topics.retain('second'), refusal)
    assert.equal((await server.facts('jsz')).streams, 1)
    await ann.topics.retain('second', { bytesMax: mib })
  },
)
