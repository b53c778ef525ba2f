// What still runs when a reader is given up, or the agent closes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterIn } from './store-scene.ts'

for (const store of ['Raft', 'an outside store'] as const) {
  test(`${store}: closing the agent ends its locks at once, and later calls name that cause`, async () => {
    const { done, agents, ann } = await clusterIn(store)
    const held = await done(ann.lock('leader', { ttlMs: 3_600_000 }))
    const released = await done(ann.lock('printer'))
    await done(released[Symbol.asyncDispose]())
    await done(agents[0]!.close())
    assert.deepEqual([held.signal.aborted, released.signal.aborted], [true, false])
    await done(held[Symbol.asyncDispose]())
    await assert.rejects(done(ann.get('key')), /the agent is closed/)
  })

  test(`${store}: a reader of changes can be ended while it waits`, async () => {
    const { simulation, done, ann } = await clusterIn(store)
    const [returned, thrown] = [ann.changes(), ann.changes()]
    const waiting = Promise.all([returned.next(), thrown.next()])
    await simulation.advance(100)
    await done(returned.return(undefined))
    await assert.rejects(done(thrown.throw(new Error('enough'))), /enough/)
    assert.ok((await waiting).every((read) => read.done))
  })
}
