// When the reader of a job that was just submitted has to ask the broker for its record.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import type { Stored } from '../src/brokers/broker.ts'
import type { BrokerLink } from '../src/brokers/broker-link.ts'
import { JobNews } from '../src/brokers/job-news.ts'
import { echoMs, rereadMs } from '../src/brokers/limits.ts'
import type { Found } from '../src/brokers/record-store.ts'

const written: Stored = { name: 'job', revision: 7, sealed: emptyBytes }

/** The broker confirms the subscription to the job only after its record is written. */
async function subscribedLate() {
  const clock = new VirtualClock()
  const listeners = new Map<string, (stored: Stored) => void>()
  const onChange = (name: string, changed: (stored: Stored) => void) => {
    listeners.set(name, changed)
    return { ready: Promise.resolve(), [Symbol.dispose]: () => {} }
  }
  const link = {
    clock,
    broker: { onChange },
    resets: new Set(),
    use: (call: () => unknown) => call(),
  }
  const all = new JobNews(link as unknown as BrokerLink)
  await all.follow('earlier')
  await all.expect('job', Promise.resolve(written as Found))
  const news = await all.follow('job')
  /** Whether the reader is told within this time to read the record. */
  const readsWithin = async (spanMs: number) => {
    let hasToRead = false
    void news.next(undefined).then((stored) => {
      hasToRead = stored === undefined
    })
    await clock.advance(spanMs)
    return hasToRead
  }
  return { news, readsWithin, echo: () => listeners.get('job')?.(written) }
}

test('news of its own write saves the submitter a read', async () => {
  const { news, readsWithin, echo } = await subscribedLate()
  assert.equal(news.submitted, written)
  echo()
  assert.equal(await news.next(undefined), written)
  assert.equal(await readsWithin(rereadMs - 1), false)
})

test('without news it reads once, since the job may have ended before the subscription', async () => {
  const { readsWithin } = await subscribedLate()
  assert.equal(await readsWithin(echoMs), true)
  assert.equal(await readsWithin(rereadMs - 1), false)
})
