// Random histories of batches, aborts, closed paths and power failures of a sender.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { sceneOf, turns } from './mail-scene.ts'

const round = fc.record({
  mails: fc.integer({ min: 1, max: 9 }),
  isOpen: fc.nat(4).map(Boolean),
  abortedBefore: fc.option(fc.nat(8), { freq: 2 }),
  abortedDuring: fc.option(fc.nat(8), { freq: 2 }),
  mishap: fc.constantFrom(undefined, undefined, undefined, 'lost', 'unanswered'),
  isPowerLost: fc.nat(3).map((n) => n === 0),
})

test('confirmed mail arrives once and in order, and the outbox empties', async (t) => {
  const holds = fc.property(fc.array(round, { minLength: 4, maxLength: 12 }), async (rounds) => {
    const { world, disk, send, inbox, files, restart, alice } = await sceneOf(t)
    const confirmed: number[] = []
    const withdrawn: number[] = []
    let last = 2
    for (const { mails, isOpen, abortedBefore, abortedDuring, mishap, isPowerLost } of rounds) {
      alice().way.isOpen = isOpen
      await turns()
      await alice().store.settled()
      const synced = files()
      const held = Promise.withResolvers<void>()
      disk.held = held.promise
      if (mishap !== undefined) alice().way.mishaps.push(mishap)
      const stops = Array.from({ length: mails }, (_, i) => {
        const [byte, stop] = [++last, new AbortController()]
        send(byte, { signal: stop.signal }).then(
          () => confirmed.push(byte),
          () => {},
        )
        if (i === abortedBefore) withdrawn.push(byte)
        return stop
      })
      stops[abortedBefore ?? -1]?.abort()
      await turns()
      stops[abortedDuring ?? -1]?.abort()
      if (isPowerLost) alice().mailbox.stop(new Error('the power has failed'))
      held.resolve()
      await (isPowerLost ? restart(synced) : turns())
    }
    const sending = send(++last)
    for (let i = 0; i < 15; i += 1) {
      alice().way.isOpen = true
      await turns()
      await world.clock.advance(1)
    }
    await sending
    const arrived = inbox() as number[]
    assert.deepEqual(
      arrived,
      [...new Set(arrived)].toSorted((a, b) => a - b),
    )
    assert.deepEqual(
      [...confirmed, last].filter((byte) => !arrived.includes(byte)),
      [],
    )
    assert.deepEqual(
      withdrawn.filter((byte) => arrived.includes(byte)),
      [],
    )
    assert.deepEqual(
      [alice().mailbox.stats.outbox, alice().store.outboxLanes()[0]?.messages],
      [[], 0],
    )
  })
  await fc.assert(holds, { seed: 1, numRuns: 40 })
})
