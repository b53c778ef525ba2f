// Mail that is given up: it does not leave, and nothing in its place shows what its path was to hide.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sceneOf, turns } from './mail-scene.ts'

for (const path of ['auto', 'mix'] as const)
  for (const isOpen of [true, false])
    test(`mail by ${path} that is aborted before its sync never leaves, with ${isOpen ? 'an open' : 'a closed'} path`, async (t) => {
      const { send, inbox, alice } = await sceneOf(t)
      alice().way.isOpen = isOpen
      const stop = new AbortController()
      const sending = send(3, { path, signal: stop.signal })
      stop.abort()
      await assert.rejects(sending, { name: 'AbortError' })
      await turns()
      const { outbox, deadLetters } = alice().mailbox.stats
      assert.deepEqual([outbox, deadLetters], [[], 1])
      alice().way.isOpen = true
      await send(4)
      assert.deepEqual(inbox(), [1, 2, 4])
    })

for (const isRestarted of [false, true])
  test(`the empty mail for a hidden one waits for its path${isRestarted ? ' after a restart' : ''}, or joins direct mail`, async (t) => {
    const { world, send, inbox, restart, alice } = await sceneOf(t)
    const onion = world.way(alice(), world.bob, 'onion', false)
    const stop = new AbortController()
    await send(3, { path: 'onion', receipt: 'none', ttlMs: 86_400_000 })
    const sending = send(4, { path: 'onion', signal: stop.signal })
    await turns()
    stop.abort()
    await assert.rejects(sending, { name: 'AbortError' })
    if (isRestarted) await restart()
    const directBefore = alice().way.carried.length
    // The first mail expires, and the empty one cannot be dropped once a run has ended.
    if (isRestarted) await world.clock.advance(2 * 86_400_000)
    else onion.isOpen = true
    alice().mailbox.pathsChanged()
    await turns()
    assert.equal(alice().way.carried.length, directBefore)
    await send(5)
    assert.deepEqual(inbox(), isRestarted ? [1, 2, 5] : [1, 2, 3, 5])
    assert.deepEqual(alice().mailbox.stats.outbox, [])
  })
