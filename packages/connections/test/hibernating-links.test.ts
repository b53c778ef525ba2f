// The pool frees the gate of a hibernating session. The peer gains nothing by that.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { Guard, SecurityLog } from '@myelin/guard'
import { AgentKeys } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import { poolCheckMs } from '../../connections/src/limits.ts'
import { Link, Links } from '../../connections/src/links.ts'
import { Pool } from '../../connections/src/pool.ts'

/** A worker that may send 1,000 bytes a day, and whose certificate lasts for ten checks. */
function pooled(isResting: boolean) {
  const clock = new VirtualClock()
  const log = new SecurityLog(clock, silentLogger)
  const guard = new Guard({ clock, log, rates: { bytesPerDay: 1_000 } })
  const session = {
    peer: { agent: AgentKeys.generate(systemRandom).agent },
    roles: ['worker'],
    expiresMs: clock.wallMs() + 10 * poolCheckMs,
    stats: {},
    isOpen: true,
    isResting,
    ping: async () => 1,
  } as unknown as Session
  const [link, links] = [new Link(session, guard, { handshakeMs: 1, openedMs: 0 }), new Links()]
  links.add(link)
  const no = (): boolean => false
  const calls = { isNeeded: no, isListening: no, replace: no, unhealthy: no, retire: no }
  new Pool({ clock, links, options: {}, ...calls }).opened()
  return { clock, link }
}

test('only a hibernating session loses its gate, and only an awake one gets a health check', async () => {
  for (const isResting of [true, false]) {
    const { clock, link } = pooled(isResting)
    const { gate } = link
    await clock.advance(poolCheckMs)
    assert.deepEqual([link.gate !== gate, link.health === undefined], [isResting, isResting])
  }
})

test('the quota, the roles and the expiry of a peer outlast its gate', async () => {
  const { clock, link } = pooled(true)
  assert.equal(link.gate.incoming('neural-update', 600), 'allowed')
  await clock.advance(poolCheckMs)
  assert.equal(link.gate.incoming('neural-update', 600), 'rate-limited')
  assert.equal(link.gate.incoming('task-assignment', 1), 'forbidden')
  assert.equal(link.gate.incoming('neural-update', 1), 'allowed')
  await clock.advance(9 * poolCheckMs)
  assert.equal(link.gate.incoming('neural-update', 1), 'expired')
})
