// With the real memory of this process, which a block of bytes fills up to the limit of one agent.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, patientMs, verifies } from '@myelin/testkit'

const mib = 1024 * 1024
const roomBytes = 192 * mib
const blockBytes = 12 * mib

/** Calls `step` until the agent is short of memory, or until it is not. */
async function reaches({ resources }: NodeAgent, isShort: boolean, step = () => {}): Promise<void> {
  const isReached = () => {
    if ((resources.pressure !== 'none') === isShort) return true
    step()
    return false
  }
  // If it never comes to that, the assertion tells how much memory there is.
  await eventually(isReached, { withinMs: 20_000, everyMs: 150 }).catch(() => {})
  const { residentBytes } = resources.usage()
  assert.equal(resources.pressure !== 'none', isShort, `${Math.round(residentBytes / mib)} MiB`)
}

test('an agent that is short of memory refuses what can wait, and takes all again afterwards', async () => {
  verifies('R084', 'R097')
  const listen = ['/memory/pressure-door']
  const memoryBytesMax = process.memoryUsage.rss() + roomBytes
  await using alice = await createAgent({ name: 'alice', listen, limits: { memoryBytesMax } })
  await using bob = await createAgent({ name: 'bob' })
  await using carol = await createAgent({ name: 'carol' })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const token = await alice.invite()
  const ask = (priority: 'low' | 'normal' | 'critical') =>
    bob.request(alice.id, 'echo', new Uint8Array([1]), { priority })
  const accepted = await bob.mail.send(alice.id, 'data', new Uint8Array([2]))
  assert.equal(accepted.level, 'stored')
  const changes: string[] = []
  alice.resources.watch(({ pressure }) => void changes.push(pressure))
  // The first check is due within 1.9 s, and the one that finds out what the idle process needs
  // 250 ms after its end. Timers fire in order, so two pauses outlast both on any machine.
  await sleep(2_000)
  await sleep(300)

  const blocks: Uint8Array[] = []
  await reaches(alice, true, () => {
    // An agent that is slow to notice must not make the test fill the machine.
    if (blocks.length * blockBytes < 2 * roomBytes) blocks.push(new Uint8Array(blockBytes).fill(1))
  })
  await assert.rejects(ask('low'), { code: 'FABRIC_OVERLOADED' })
  await assert.rejects(carol.join(token), { code: 'SESSION_BUSY' })
  await assert.rejects(alice.send(bob.id, 'data', new Uint8Array(1), { priority: 'low' }), {
    code: 'FABRIC_OVERLOADED',
  })
  for (const priority of ['normal', 'critical'] as const)
    assert.deepEqual((await ask(priority)).payload, new Uint8Array([1]))
  await bob.mail.send(alice.id, 'data', new Uint8Array([3]), { priority: 'low' })
  const reader = alice.mail.inbox()
  for (const expected of [2, 3]) {
    const mail = await reader.next({ timeoutMs: patientMs(5_000) })
    assert.deepEqual(mail?.payload, new Uint8Array([expected]))
    await mail?.ack()
  }

  blocks.length = 0
  await reaches(alice, false)
  await ask('low')
  await carol.join(token)
  assert.ok(changes.length >= 2)
  assert.equal(changes.at(-1), 'none')
})
