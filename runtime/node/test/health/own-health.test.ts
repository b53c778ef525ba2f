// What an agent says of its own parts, while it runs and while it does not.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { clockSkewMs } from '@myelin/authority/members'
import { type Clock, silentLogger as logger, ownVersion } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { Certificate } from '@myelin/identity/x509'
import { createAgent, localControl, type NodeAgent, restingHealth } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { certificateLines, reachHint } from '../../../agent/src/health/health-lines.ts'

function folder(t: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), 'myelin-health-'))
  t.after(() => rmSync(path, { recursive: true, force: true }))
  return path
}

function skippingClock(): { clock: Clock; skip(ms: number): void } {
  let aheadMs = 0
  const clock: Clock = {
    ...systemClock,
    wallMs: () => systemClock.wallMs() + aheadMs,
    monotonicMs: () => systemClock.monotonicMs() + aheadMs,
  }
  const skip = (ms: number) => {
    aheadMs += ms
  }
  return { clock, skip }
}

async function lineOf(agent: NodeAgent, check: string) {
  return (await agent.health()).lines.find((line) => line.check === check)
}

test('an agent with a home reports its free space', async (t) => {
  await using agent = await createAgent({ home: folder(t), logger })
  assert.ok(Number((await lineOf(agent, 'room'))?.figures?.free_bytes) > 0)
})

test('a mailbox or an audit log that cannot be written is a fault', async (t) => {
  const home = folder(t)
  mkdirSync(join(home, 'mail', 'mail.db'), { recursive: true })
  mkdirSync(join(home, 'audit', 'log.db'), { recursive: true })
  await using agent = await createAgent({ home, logger, audit: { mode: 'best-effort' } })
  assert.equal((await lineOf(agent, 'mail-store'))?.state, 'fault')
  assert.equal((await lineOf(agent, 'writing'))?.state, 'fault')
})

test('a joined peer that is gone and the mail for it are reported after a while', async (t) => {
  const home = folder(t)
  const { clock, skip } = skippingClock()
  const bob = await createAgent({ name: 'bob', listen: ['/memory/own-health'] })
  const ann = await createAgent({ home, clock, logger })
  t.after(() => Promise.all([ann.close({ drainMs: 0 }), bob.close()]))
  await ann.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  ann.sessions.keep(bob.id)
  await ann.send(bob.id, 'echo', new Uint8Array(1), { receipt: 'none', path: 'mix' })
  assert.equal((await lineOf(ann, 'outbox'))?.state, 'ok')
  assert.equal((await lineOf(ann, 'reach'))?.state, 'ok')
  skip(6000)
  // The open session is no way for this mail.
  assert.match((await lineOf(ann, 'outbox'))?.says ?? '', /1 mail for bob .*mix/)
  await bob.close()
  await eventually(async () => {
    skip(1000)
    return (await lineOf(ann, 'reach'))?.figures?.unreachable_peers === 1
  })
  const { machines = [] } = await localControl({ agent: ann, clock }).call('status', {})
  assert.deepEqual(
    machines.map((one) => [one.name, one.isConnected, one.address, typeof one.lastContactMs]),
    [['bob', false, '/memory/own-health', 'number']],
  )
  assert.equal(machines[0]?.version, ownVersion())
  await ann.close({ drainMs: 0 })
  const resting = await restingHealth(home, ann.configuration)
  assert.deepEqual(resting.find(({ check }) => check === 'outbox')?.figures, { outbox_messages: 1 })
})

test('an agent that keeps its version to itself has none in the status of its peer', async () => {
  const listen = ['/memory/own-version']
  await using bob = await createAgent({ listen, session: { tellVersion: false } })
  await using ann = await createAgent({ logger })
  await ann.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const { machines = [] } = await localControl({ agent: ann, clock: systemClock }).call(
    'status',
    {},
  )
  assert.deepEqual(
    machines.map(({ isConnected, version }) => [isConnected, version]),
    [[true, undefined]],
  )
})

test('a chain is as good as the certificate in it that ends first', () => {
  const dayMs = 86_400_000
  const until = (days: number) =>
    ({
      subject: { attributes: [] },
      notBeforeMs: 0,
      notAfterMs: days * dayMs,
    }) as unknown as Certificate
  const at = (days: number) =>
    certificateLines([until(365), until(90)], { nowMs: days * dayMs, mend: '' }).map(
      ({ state, figures }) => [state, Number(figures?.remaining_seconds) / 86_400],
    )
  assert.deepEqual([at(1), at(88), at(91)], [[['ok', 89]], [['warning', 2]], [['fault', -1]]])
})

test('a backdated certificate causes a warning only when its renewal is overdue', () => {
  for (const notAfterMs of [30_000, 90_000, 600_000, 86_400_000]) {
    const one = { subject: { attributes: [] }, notBeforeMs: -clockSkewMs, notAfterMs }
    const stateAt = (part: number) =>
      certificateLines([one as unknown as Certificate], { nowMs: part * notAfterMs, mend: '' })[0]
        ?.state
    assert.deepEqual([0, 0.6, 0.7].map(stateAt), ['ok', 'ok', 'warning'])
  }
})

test('the advice for a refused handshake is not to start the peer', () => {
  for (const code of ['SESSION_CERTIFICATE', 'SESSION_CERTIFICATE_EXPIRED', 'SESSION_NOT_TRUSTED'])
    assert.match(reachHint('ann', code), /^that agent runs/)
  assert.match(reachHint('ann', 'TRANSPORT_REFUSED'), /^start that agent/)
})
