// Mail that waits for an agent ends when that agent is removed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { coreOf, localControl } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const slow = { tags: ['slow'] }

for (const way of ['the command', 'a program', 'a crash in between'] as const)
  test(`mail for a removed agent ends as dead letters: ${way}`, slow, async (t) => {
    const { at, start, stop } = await homesOf(t, ['ann', 'ben'])
    const { id } = at('ben')
    const entry = at('ann').trust.get(id)
    assert.ok(entry)
    await stop('ben')
    for (const priority of ['normal', 'normal', 'high'] as const)
      await at('ann').send(id, 'json', 'old', { receipt: 'none', priority })
    const waiting = at('ann').send(id, 'json', 'old', { receipt: 'stored' })
    const refused = assert.rejects(waiting, way === 'a crash in between' ? Error : /was removed/)
    await eventually(() => at('ann').mail.box.stats.outbox[0]?.messages === 4)
    if (way === 'a program') await at('ann').trust.remove(id)
    else if (way === 'the command') {
      await using control = localControl({ agent: at('ann'), clock: systemClock })
      const { ended } = await control.call('trust-remove', { agent: id })
      assert.match(ended?.find(({ kind }) => kind === 'outbox')?.note ?? '', /^4 mails/)
    } else await coreOf(at('ann')).security.access.shutOut(id)
    await assert.rejects(at('ann').send(id, 'json', 'late', { receipt: 'none' }), /was removed/)
    await stop('ann')
    await refused
    await start('ann')
    const { box } = at('ann').mail
    assert.deepEqual(box.stats.outbox, [])
    await assert.rejects(box.revive(box.deadLetters()[0]?.number ?? 0), /was removed/)
    assert.deepEqual(
      box.deadLetters().map(({ peer, reason }) => [peer, /was removed/.test(reason)]),
      Array(4).fill([id, true]),
    )

    await start('ben')
    const heard: unknown[] = []
    at('ben').handle('json', ({ payload }) => void heard.push(payload))
    await at('ann').trust.add(entry)
    await coreOf(at('ann')).security.access.letIn(id)
    await at('ben').connect(at('ann').addresses[0] as string)
    await at('ann').send(id, 'json', 'new', { receipt: 'stored' })
    await eventually(() => heard.length > 0)
    assert.deepEqual(heard, ['new'])
  })
