import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { endAbandoned } from '../src/connections/abandoned.ts'
import type { Link } from '../src/connections/links.ts'

interface Case {
  readonly host?: string
  readonly isResumed?: boolean
  readonly transport?: string
  readonly answers?: boolean
}

/** Whether an old session from 192.0.2.1 is open after a new one has come. */
async function stays({ host = '192.0.2.2', isResumed = true, transport = 'tcp', answers }: Case) {
  const clock = new VirtualClock()
  const sessionFrom = (from: string) => ({
    transport,
    isResumed,
    isInitiator: false,
    isOpen: true,
    stats: { bytesReceived: 0 },
    remoteAddress: `/ip4/${from}/tcp/5000`,
    async ping() {
      if (answers) this.stats.bytesReceived += 1
    },
    expel() {
      this.isOpen = false
    },
  })
  const [old, next] = [sessionFrom('192.0.2.1'), sessionFrom(host)]
  const links = [old, next].map((session) => ({ session, handshakeMs: 5, health: {} }))
  endAbandoned(links[1] as unknown as Link, links as unknown as Link[], clock)
  await clock.advance(1_000)
  assert.ok(next.isOpen)
  return old.isOpen
}

test('a silent session ends when its peer resumes from another host, and only then', async () => {
  assert.equal(await stays({}), false)
  const others = [{ answers: true }, { host: '192.0.2.1' }, { isResumed: false }]
  for (const other of [...others, { transport: 'quic' }])
    assert.equal(await stays(other), true, JSON.stringify(other))
})
