// A slow link is no silent server, and a silent server is still given up. All times are virtual.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { Failover } from '../src/key-values/failover.ts'
import { engineTakeMs } from '../src/limits.ts'
import type { NatsLink } from '../src/nats/link.ts'
import { MailConsumer } from '../src/nats/mail-consumer.ts'
import { NatsTraffic } from '../src/nats/traffic.ts'

/** Asks a server that has answered pings after `tripMs`, and answers nothing from now on. */
async function unanswered(tripMs: number, { sentBytes = 0, bytesPerSecond = 0, forMs = 0 }) {
  const clock = new VirtualClock()
  const startMs = clock.monotonicMs() + 2000
  const sinceMs = () => clock.monotonicMs() - startMs
  const traffic = new NatsTraffic({
    clock,
    ping: () => new Promise((resolve) => sinceMs() < 0 && clock.setTimer(tripMs, resolve)),
    receivedBytes: () => (Math.min(Math.max(0, sinceMs()), forMs) * bytesPerSecond) / 1000,
  })
  await clock.advance(2000)
  const attempts: number[] = []
  let failedMs = Number.POSITIVE_INFINITY
  traffic.sent(sentBytes)
  new Failover('NATS', ['one'], clock, () => traffic)
    .ask(() => new Promise(() => attempts.push(sinceMs())))
    .catch(() => {
      failedMs = sinceMs()
    })
  await clock.advance(300_000)
  return { repeatedMs: attempts[1] as number, failedMs }
}

test('a question is not repeated while it or its answer travels, and fails afterwards', async () => {
  for (const transfer of [{ sentBytes: 1_000_000 }, { bytesPerSecond: 32_000, forMs: 60_000 }]) {
    const { repeatedMs, failedMs } = await unanswered(300, transfer)
    assert.ok(repeatedMs > 70_000 && failedMs < 120_000, `${repeatedMs} ${failedMs}`)
  }
})

test('an answer that only trickles is given up', async () => {
  const { failedMs } = await unanswered(300, { bytesPerSecond: 500, forMs: 300_000 })
  assert.ok(failedMs < 200_000, `${failedMs}`)
})

test('only a far server gets time for an outage', async () => {
  assert.deepEqual(await unanswered(1, { sentBytes: 1_000_000 }), {
    repeatedMs: 1000,
    failedMs: 10_000,
  })
  assert.deepEqual(await unanswered(300, {}), { repeatedMs: 1000, failedMs: 25_000 })
})

/** Fetches one parcel from a server that reads a pull before the acknowledgement that was sent with it. */
async function fetchedOver(crossingMs: number) {
  const clock = new VirtualClock()
  const stop = new AbortController()
  const seen = { deliveries: 0, waits: 0 }
  let [isAcknowledged, dueMs] = [false, clock.monotonicMs()]
  const acknowledge = async () => {
    await sleep(clock, 1)
    isAcknowledged = true
  }
  const link = {
    pull: async () => {
      if (isAcknowledged || clock.monotonicMs() < dueMs) return undefined
      seen.deliveries += 1
      dueMs = clock.monotonicMs() + engineTakeMs
      await sleep(clock, crossingMs)
      return [{ data: Uint8Array.of(1), reply: 'ack' }]
    },
    pullPage: (): Promise<unknown> => link.pull(),
    tell: () => void acknowledge(),
    tellAndWait: () => {
      seen.waits += 1
      return acknowledge()
    },
  }
  const consumer = new MailConsumer(link as unknown as NatsLink, 'ann' as AgentId, clock)
  const fetching = consumer.fetch(async () => 'done', stop.signal)
  await clock.advance(300_000)
  await fetching
  return seen
}

test('mail that crosses for longer than NATS waits for its acknowledgement comes once', async () => {
  assert.equal((await fetchedOver(35_000)).deliveries, 1)
})

test('mail that comes at once costs no further round trip', async () => {
  assert.deepEqual(await fetchedOver(300), { deliveries: 1, waits: 0 })
})
