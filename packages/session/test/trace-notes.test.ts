// The trace contexts that travel ahead of messages.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexEncode } from '@myelin/base'
import { tracesPendingMax } from '../src/limits.ts'
import { carriesTraces, encodeTraceNotes, PendingTraces } from '../src/messages/trace-notes.ts'

/** The example of W3C Trace Context §3.2.3. */
const trace = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'

function notesOf(id: number, index = 0): (readonly [id: number, value: number])[] {
  const view = new DataView(new Uint8Array(encodeTraceNotes(id, index, trace) ?? []).buffer)
  const read = (at: number) => [view.getUint32(at + 2), view.getUint32(at + 6)] as const
  return Array.from({ length: view.byteLength / 10 }, (_, position) => read(10 * position))
}

function pendingWith(notes: ReturnType<typeof notesOf>, pending = new PendingTraces()) {
  for (const [id, value] of notes) pending.note(id, value)
  return pending
}

test('a context is nine notes of credit', () => {
  const values = '804bf92f 813577b3 824da6a3 83ce929d 840e0e47 853600f0 8667aa0b 87a902b7 88010003'
  const frames = values.split(' ').map((value) => `110200000007${value}`)
  assert.equal(hexEncode(encodeTraceNotes(7, 3, trace) ?? assert.fail()), frames.join(''))
  const pending = pendingWith(notesOf(7, 3))
  assert.deepEqual([pending.take(7), pending.take(7)], [new Map([[3, trace]]), undefined])
})

test('what is no traceparent is neither sent nor received', () => {
  assert.equal(encodeTraceNotes(7, 0, 'secret'), undefined)
  const zeros = notesOf(7).map(([id, value]) => [id, value - (value % 2 ** 24)] as const)
  for (const notes of [zeros, notesOf(7).toSpliced(4, 1), [[7, 0xff_ff_ff_ff] as const]])
    assert.ok(pendingWith(notes).isEmpty)
})

test('contexts without messages are limited, and make room once they are overtaken', () => {
  const ids = Array.from({ length: tracesPendingMax + 1 }, (_, id) => id)
  const pending = pendingWith(ids.flatMap((id) => notesOf(id)))
  assert.equal(pending.take(tracesPendingMax), undefined)
  assert.equal(pendingWith(notesOf(9999), pending).take(9999)?.get(0), trace)
  assert.equal(pending.take(0), undefined)
})

test('onion routes, their far ends and dark domains carry no context', () => {
  const paths = [
    { transport: 'onion' },
    { transport: 'dark' },
    { transport: 'tunnel', isPadded: true },
  ]
  assert.deepEqual(paths.filter(carriesTraces), [])
  assert.ok(carriesTraces({ transport: 'tunnel' }))
})
