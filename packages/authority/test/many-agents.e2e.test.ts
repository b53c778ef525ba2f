// One authority with more agents than it serves at once.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { enrol, ResourceFeed } from '@myelin/authority'
import { type Clock, silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { agentRequest } from '@myelin/fixtures/certificates/test-authority'
import { MemoryKey } from '@myelin/identity'
import { eventually, SeededRandom } from '@myelin/testkit'
import { enrolmentRate, spreadMsMax, spreadMsPerWaiter, tokensOpenMax } from '../src/limits.ts'

const enrolWith = (token: string) =>
  enrol({ token, key: MemoryKey.generate('ed25519'), clock: systemClock })

/** The first pause of each of 40 feeds that follow this server. */
async function firstPausesMs(answer: RequestListener): Promise<number[]> {
  await using server = createServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const pausesMs: number[] = []
  const clock: Clock = {
    ...systemClock,
    setTimer: (delayMs) => {
      pausesMs.push(delayMs)
      return { cancel: () => {} }
    },
  }
  const random = new SeededRandom(1)
  await using feed = new ResourceFeed({ clock, random, log: silentLogger, onChange: () => {} })
  const { port } = server.address() as AddressInfo
  for (let i = 0; i < 40; i += 1) feed.follow(`http://127.0.0.1:${port}/${i}`)
  await eventually(() => pausesMs.length === 40)
  return pausesMs
}

test('tokens are created all or none, and a used one makes room for another', async () => {
  await using running = await runningAuthority()
  const { tokens } = running.authority
  const { profile, subject, altNames } = agentRequest()
  const wish = { grant: { profile, subject, altNames }, url: 'https://ca.example.org' }
  const first = await running.token('first')
  const refused = await tokens.createAll([wish, { ...wish, grant: { ...wish.grant, issuer: 'x' } }])
  assert.equal(refused.ok || refused.fault, 'issuer_unknown')
  const wishes = Array.from({ length: tokensOpenMax }, () => wish)
  await assert.rejects(tokens.createAll(wishes), /is the maximum/)
  assert.equal(tokens.list().length, 1)
  await enrolWith(first)
  const made = await tokens.createAll(wishes)
  assert.equal(made.ok && new Set(made.value.map(({ text }) => text)).size, tokensOpenMax)
  await assert.rejects(tokens.create(wish), /is the maximum/)
})

test('agents that share an address wait their turn to enrol', async () => {
  await using running = await runningAuthority()
  const tokens: string[] = []
  // Each agent makes two requests.
  for (let i = 0; i < enrolmentRate.burst / 2 + 6; i += 1) tokens.push(await running.token(`a${i}`))
  await Promise.all(tokens.map(enrolWith))
  assert.ok(running.server.counts.has(429), 'the limit was not reached')
  assert.deepEqual(running.authority.tokens.list(), [])
})

test('the more requests wait, the wider the authority tells clients to spread', async () => {
  await using running = await runningAuthority()
  const url = `${running.authority.url}/crl/europe-1.crl`
  const look = async () => (await fetch(url, { method: 'HEAD' })).headers
  const alone = await look()
  assert.equal(alone.get('myelin-spread-ms'), '0')
  const headers = { 'if-none-match': alone.get('etag') ?? '', prefer: 'wait=30' }
  for (let i = 0; i < 10; i += 1) fetch(url, { headers }).catch(() => {})
  const wanted = String(10 * spreadMsPerWaiter)
  await eventually(async () => (await look()).get('myelin-spread-ms') === wanted)
})

test('clients return spread out after an outage, but no wider than their own limit', async () => {
  const pausesMs = await firstPausesMs(({ headers, socket }, response) => {
    if (headers.prefer !== undefined) socket.destroy()
    else response.writeHead(200, { etag: '"1"', 'myelin-spread-ms': '9999999' }).end()
  })
  assert.ok(Math.min(...pausesMs) < spreadMsMax / 4)
  assert.ok(Math.max(...pausesMs) > spreadMsMax * (3 / 4))
  assert.ok(Math.max(...pausesMs) <= spreadMsMax + 2000)
})

test('clients that may not wait ask again at different times, within a minute', async () => {
  const pausesMs = await firstPausesMs(({ headers }, response) => {
    response.writeHead(headers['if-none-match'] ? 304 : 200, { etag: '"1"' }).end()
  })
  assert.ok(pausesMs.every((ms) => ms >= 45_000 && ms <= 60_000))
  assert.ok(Math.max(...pausesMs) - Math.min(...pausesMs) > 10_000)
})
