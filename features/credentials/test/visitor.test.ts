// A visitor whose verification ends when and how the test says.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyBytes, silentLogger } from '@myelin/base'
import { dayMs } from '@myelin/bbs'
import { failureNumbers } from '@myelin/fabric/lone-session'
import type { IncomingMessage, Session, SessionStream } from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import { Visitor, type VisitorParts } from '../src/feature/visitor.ts'
import { proofType, termsType } from '../src/visit-messages.ts'

const slow = { tags: ['slow'] }
const {
  FABRIC_FORBIDDEN: forbidden,
  FABRIC_OVERLOADED: later,
  FABRIC_INCAPABLE: incapable,
} = failureNumbers

/** It comes a minute before midnight, and shows the capability 1. */
function visiting() {
  const [clock, events] = [new VirtualClock(dayMs - 60_000), [] as unknown[]]
  const verdict = Promise.withResolvers<boolean>()
  const state = { isOpen: true, hasRoom: true, isWithinRate: true }
  const note = (event: unknown) => () => events.push(event)
  const session = Object.assign(state, {
    peer: {},
    exportSecret: () => emptyBytes,
    close: note('closed'),
  }) as unknown as Session
  const visitor = new Visitor({
    host: {
      clock,
      logger: silentLogger,
      settings: { credentials: { visitMs: 600_000, roles: [] } },
      core: { authorizeVisitor: async () => ({ isAdmitted: true }) },
      fabric: { types: new Map(), receive: note('handled'), receiveStream: note('handled') },
      guard: {
        required: (type: string) => Number(type.at(-1)),
        gate: () => ({ metered: () => state.isWithinRate }),
      },
    },
    wallet: { today: 0, settled() {}, of: () => ({ day: 0, publicKey: emptyBytes }) },
    scheme: { isProof: () => verdict.promise },
    accepted: 3,
    enter: () => state.hasRoom,
    cut: note('cut'),
  } as unknown as VisitorParts)
  const after = (ms: number) => clock.advance(ms).then(() => events.splice(0))
  const fail = (code: number) => events.push(code)
  const ask = (type: string, kind = 'request') => {
    const message = { type, kind, payload: Uint8Array.of(1), reply: note('ok'), fail, release() {} }
    visitor.message(message as unknown as IncomingMessage, session)
    return after(0)
  }
  const stream = (type: string) => {
    visitor.stream({ type, reset: fail, stop() {} } as unknown as SessionStream, session)
    return after(0)
  }
  const prove = () => ask(termsType).then(() => ask(proofType))
  return { clock, state, verdict, after, ask, stream, prove }
}

const mishaps: [string, number, (visit: ReturnType<typeof visiting>) => unknown][] = [
  ['the day ends', later, ({ clock }) => clock.skew(60_000)],
  ['the last place is taken', later, ({ state }) => Object.assign(state, { hasRoom: false })],
  ['the session ends', later, ({ state }) => Object.assign(state, { isOpen: false })],
  ['the verifier fails', forbidden, ({ verdict }) => verdict.reject(new Error('no thread'))],
]
for (const [what, code, happen] of mishaps)
  test(`a visitor is not admitted if ${what} during its verification`, slow, async () => {
    const visit = visiting()
    await visit.prove()
    happen(visit)
    visit.verdict.resolve(true)
    assert.deepEqual(await visit.after(29_999), [code])
    assert.deepEqual(await visit.after(1), ['cut'])
  })

test('a visitor that sends anything during its verification is cut off', slow, async () => {
  const { ask, stream, prove } = visiting()
  await prove()
  for (const type of [termsType, proofType, 'needs-1']) assert.deepEqual(await ask(type), ['cut'])
  assert.deepEqual(await stream('needs-1'), [incapable, 'cut'])
})

test(
  'refusals count towards the rate of a visitor, whose visit ends at midnight',
  slow,
  async () => {
    const { state, verdict, after, ask, stream, prove } = visiting()
    verdict.resolve(true)
    assert.deepEqual(await prove(), ['ok'])
    for (const send of [ask, stream]) {
      state.isWithinRate = true
      for (const mask of [0, 1, 2, 3])
        assert.deepEqual(await send(`needs-${mask}`), [mask === 1 ? 'handled' : incapable])
      state.isWithinRate = false
      assert.equal((await send('needs-0')).at(-1), 'cut')
    }
    assert.deepEqual([await after(59_999), await after(1)], [[], ['closed']])
  },
)
