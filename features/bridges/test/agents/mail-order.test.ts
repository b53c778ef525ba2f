import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { BusIntake } from '../../src/bus-intake.ts'
import { crossingOf } from '../../src/feature/bridge-agent.ts'

test('no message overtakes mail in the inbox, even after a restart', {
  tags: ['slow'],
}, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-order-'))
  t.after(() => rmSync(home, { recursive: true }))
  await using bob = await createAgent({
    listen: ['/memory/mail-order'],
    mailbox: { handlersMax: 1 },
  })
  const handled: unknown[] = []
  const gate = Promise.withResolvers<void>()
  bob.handle('json', async ({ payload }) => {
    if (handled.push(payload) === 1) await gate.promise
  })
  let sent = 0
  const next = () => utf8Encode(`${sent++}`)
  for (const isFirst of [true, false]) {
    await using agent = await createAgent({ home })
    await agent.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
    const crossing = crossingOf(agent, [])
    using intake = new BusIntake(crossing, systemClock, silentLogger)
    const take = () =>
      intake.take({ path: ['myelin', 'to', bob.id, 'json'], payload: next(), isKept: true })
    while (sent < 3) await crossing.store(bob.id, 'json', next())
    await eventually(() => !crossing.hasMailFor(bob.id))
    await Promise.all([take(), take()])
    await eventually(() => !crossing.hasMailFor(bob.id))
    assert.deepEqual(handled, [0])
    if (isFirst) continue
    gate.resolve()
    // When the peer has caught up, messages go directly again.
    await eventually(() => take().then(() => !crossing.hasUnreadMail(bob.id, 'json')))
    await take()
  }
  await eventually(() => handled.length === sent)
  assert.deepEqual(handled, [...Array(sent).keys()])
})
