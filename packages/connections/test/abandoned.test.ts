import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { endAbandoned } from '../../connections/src/abandoned.ts'
import type { Link } from '../../connections/src/links.ts'

interface Case {
  readonly host?: string
  readonly isResumed?: boolean
  readonly transport?: string
  readonly answers?: boolean
  readonly isBlocked?: boolean
  readonly outageMs?: number
  readonly afterMs?: number
}

/** Whether an old session from 192.0.2.1 is open after a new one has come. */
async function stays({ host = '192.0.2.2', isResumed = true, transport = 'tcp', ...more }: Case) {
  const { answers, isBlocked, outageMs = 0, afterMs = 1000 } = more
  const clock = new VirtualClock()
  const sessionFrom = (from: string) => ({
    transport,
    isResumed,
    outageMs,
    isInitiator: false,
    isOpen: true,
    stats: { bytesReceived: 0 },
    remoteAddress: `/ip4/${from}/tcp/5000`,
    async ping() {
      if (isBlocked) await new Promise(() => {})
      if (answers) this.stats.bytesReceived += 1
    },
    expel() {
      this.isOpen = false
    },
  })
  const [old, next] = [sessionFrom('192.0.2.1'), sessionFrom(host)]
  const links = [old, next].map((session) => ({ session, handshakeMs: 5, health: {} }))
  endAbandoned(links[1] as unknown as Link, links as unknown as Link[], clock)
  await clock.advance(afterMs)
  assert.ok(next.isOpen)
  return old.isOpen
}

test('a silent session ends when its peer resumes from another host, and only then at once', async () => {
  assert.equal(await stays({}), false)
  const others = [{ answers: true }, { host: '192.0.2.1' }, { isResumed: false }]
  for (const other of [...others, { transport: 'quic' }])
    assert.equal(await stays(other), true, JSON.stringify(other))
})

test('from the same host, it ends after the time of an outage, if the peer answers in the new one', async () => {
  const same = { host: '192.0.2.1', afterMs: 4000 }
  assert.equal(await stays(same), false)
  assert.equal(await stays({ ...same, outageMs: 25_000, afterMs: 29_000 }), false)
  for (const other of [
    { answers: true },
    { isBlocked: true },
    { isResumed: false },
    { outageMs: 25_000 },
  ])
    assert.equal(await stays({ ...same, ...other }), true, JSON.stringify(other))
})
