// Frames that wait for the certificate of their sender occupy handlers that all groups share.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ok, silentLogger } from '@myelin/base'
import type { FeatureHost } from '@myelin/feature'
import { VirtualClock } from '@myelin/testkit'
import type { GroupsLife, RunningGroups } from '../src/feature/agent-groups.ts'
import { handleFrames } from '../src/feature/frame-intake.ts'

type Handler = (mail: { from: string; payload: Uint8Array }) => Promise<void>

const minuteMs = 60_000
const upTo = (count: number) => Array.from({ length: count }, (_, i) => i)

/** Hands over numbered frames of a sender whose certificate has expired. */
function lapsedFrames(count: number) {
  const clock = new VirtualClock()
  const decision = { isAdmitted: false, reason: 'certificate_expired' }
  const handlers: Handler[] = []
  const fabric = {
    types: { get: () => ({}) },
    handle: (_type: string, handler: Handler) => handlers.push(handler),
  }
  const host = { fabric, judge: { of: () => decision }, clock, logger: silentLogger }
  const taken: unknown[] = []
  const receive = async (_from: string, [number]: Uint8Array) => ok(taken.push(number))
  const running = { receive } as unknown as RunningGroups
  const slot = { running, open: async () => running, openIfUsed: async () => running }
  const life = { isEnded: false, closing: new AbortController() } as GroupsLife
  handleFrames(host as unknown as FeatureHost, slot, life)
  for (const i of upTo(count)) void handlers[0]?.({ from: 'alice', payload: Uint8Array.of(i, 0) })
  return { clock, decision, taken }
}

test('a certificate that has expired for good leaves handlers for other members', async () => {
  const { clock, taken } = lapsedFrames(64)
  await clock.advance(minuteMs / 2)
  assert.deepEqual(taken, [])
  await clock.advance(minuteMs)
  assert.deepEqual(taken, upTo(32))
})

test('a few frames outlast a long lapse, in order', async () => {
  const { clock, decision, taken } = lapsedFrames(32)
  await clock.advance(5 * minuteMs)
  assert.deepEqual(taken, [])
  decision.isAdmitted = true
  await clock.advance(minuteMs)
  assert.deepEqual(taken, upTo(32))
})
