import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { stoppable } from '@myelin/base'

async function* untilAborted(signal: AbortSignal) {
  yield 1
  if (!signal.aborted) await once(signal, 'abort')
}

test('a generator that waits is ended by return, and by the signal of its caller', async () => {
  for (const isByCaller of [false, true]) {
    const caller = new AbortController()
    const items = stoppable(untilAborted, isByCaller ? caller.signal : undefined)
    assert.equal((await items.next()).value, 1)
    const waiting = items.next()
    if (isByCaller) caller.abort()
    else await items.return(undefined)
    assert.equal((await waiting).done, true)
  }
})
