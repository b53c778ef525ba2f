// How soon a feed asks again after its authority was away.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { ResourceFeed } from '@myelin/authority'
import { type Clock, silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { eventually, SeededRandom } from '@myelin/testkit'

test('short outages of an authority do not add up to a long pause', async () => {
  // It goes down during each wait for a change, and is back at once.
  await using server = createServer(({ headers, socket }, response) => {
    if (headers.prefer !== undefined) socket.destroy()
    else response.writeHead(headers['if-none-match'] ? 304 : 200, { etag: '"1"' }).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const pausesMs: number[] = []
  const clock: Clock = {
    ...systemClock,
    setTimer: (delayMs, callback) => {
      pausesMs.push(delayMs)
      return systemClock.setTimer(1, callback)
    },
  }
  const random = new SeededRandom(1)
  await using feed = new ResourceFeed({ clock, random, log: silentLogger, onChange: () => {} })
  feed.follow(`http://127.0.0.1:${(server.address() as AddressInfo).port}/list`)
  await eventually(() => pausesMs.length >= 6)
  assert.ok(Math.max(...pausesMs) <= 2000, `it paused for ${pausesMs} ms`)
})
