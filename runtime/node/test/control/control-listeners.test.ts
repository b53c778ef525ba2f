// Messages for those who listen to a running agent: each is with somebody, or said to be with nobody.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import type { Received } from '@myelin/fabric'
import { createAgent } from '@myelin/node'
import { ControlListeners } from '../../../daemon/src/control/control-listeners.ts'

const payload = Uint8Array.of(1, 2)

async function scene(shown?: Received[]) {
  const agent = await createAgent()
  const listeners = new ControlListeners(agent, shown && ((message) => void shown.push(message)))
  const from = agent.id
  const message = (type: string, kind: Received['kind'] = 'message'): Received => {
    return { type, payload, from, kind, timestampMs: 0, priority: 'normal' }
  }
  return { listeners, message, [Symbol.asyncDispose]: () => agent.close() }
}

test('a listener gets the types that it named, in order; the others are shown', async () => {
  const shown: Received[] = []
  await using around = await scene(shown)
  const { listeners, message } = around
  const { signal } = new AbortController()
  assert.deepEqual(await listeners.next({ types: ['data'] }, { clock, signal }), {})
  const taken = [listeners.take(message('data')), listeners.take(message('data', 'request'))]
  listeners.take(message('echo'))
  for (const kind of ['message', 'request']) {
    const next = await listeners.next({ waitMs: 5000 }, { clock, signal })
    assert.deepEqual([next.message?.kind, next.message?.payload], [kind, payload])
  }
  assert.deepEqual(await Promise.all(taken), [undefined, undefined])
  assert.deepEqual(await listeners.next({ waitMs: 1 }, { clock, signal }), {})
  assert.deepEqual(
    shown.map(({ type }) => type),
    ['echo'],
  )
})

test('what a listener has not taken when it goes is for the next, or for nobody', async () => {
  await using around = await scene()
  const { listeners, message } = around
  const [first, second] = [new AbortController(), new AbortController()]
  await listeners.next({}, { clock, signal: first.signal })
  const left = listeners.take(message('data'))
  await listeners.next({}, { clock, signal: second.signal })
  first.abort()
  const next = await listeners.next({ waitMs: 5000 }, { clock, signal: second.signal })
  assert.equal(next.message?.type, 'data')
  await left
  const lost = listeners.take(message('data'))
  second.abort()
  await assert.rejects(Promise.resolve(lost), { code: 'FABRIC_NO_HANDLER' })
  assert.throws(() => listeners.take(message('data')), { code: 'FABRIC_NO_HANDLER' })
})
