import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { verifyReceipt } from '@myelin/mail'
import { type CreateAgentOptions, createAgent, type NodeAgent, registerBytes } from '@myelin/node'

const bytes = (text: string) => new TextEncoder().encode(text)
let doors = 0

async function couple(): Promise<{ alice: NodeAgent; bob: NodeAgent }> {
  doors += 1
  const alice = await createAgent({ name: 'alice', listen: [`/memory/mailbox-${doors}`] })
  const bob = await createAgent({ name: 'bob' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  return { alice, bob }
}

test('mail is answered with a receipt that its recipient has signed, before anybody handles it', async () => {
  const { alice, bob } = await couple()
  await using _alice = alice
  await using _bob = bob
  const receipt = await bob.send(alice.id, 'data', bytes('hello'), { receipt: 'stored' })
  assert.deepEqual([receipt.level, receipt.signer, receipt.from], ['stored', alice.id, bob.id])
  const content = { type: 'data', payload: bytes('hello') }
  assert.ok(verifyReceipt(receipt.encoded, { level: 'stored', mail: { content } }).ok)
  const other = { type: 'data', payload: bytes('hullo') }
  assert.deepEqual(verifyReceipt(receipt.encoded, { mail: { content: other } }), {
    ok: false,
    fault: 'receipt_other_mail',
  })
  const got = await new Promise((resolve) => alice.handle('data', resolve))
  assert.deepEqual((got as { payload: unknown }).payload, bytes('hello'))
  assert.equal(bob.mail.box.explain(alice.id).path, 'direct')
})

test('a thousand mails sent at once are all stored and handled in order', async () => {
  const { alice, bob } = await couple()
  await using _alice = alice
  await using _bob = bob
  const seen: number[] = []
  alice.handle<Uint8Array>('data', ({ payload }) => void seen.push(payload[0]! * 256 + payload[1]!))
  const numbers = Array.from({ length: 1000 }, (_, i) => i)
  await Promise.all(
    numbers.map((i) => bob.send(alice.id, 'data', Uint8Array.of(i >> 8, i), { receipt: 'stored' })),
  )
  // What is stored is handled a moment later.
  await bob.send(alice.id, 'data', Uint8Array.of(3, 232), { receipt: 'read' })
  assert.deepEqual(seen, [...numbers, 1000])
})

/** Two agents with homes, of which either can be ended and begun again. */
async function homes() {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-mailbox-'))
  doors += 1
  const door = `/memory/mailbox-${doors}`
  const open = (name: string, options: CreateAgentOptions = {}) =>
    createAgent({ name, home: join(folder, name), ...options })
  const alice = await open('alice', { listen: [door] })
  const bob = await open('bob')
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  return {
    alice,
    bob,
    openAlice: (options: CreateAgentOptions = {}) => open('alice', { listen: [door], ...options }),
    openBob: (options: CreateAgentOptions = {}) => open('bob', options),
    [Symbol.dispose]: () => rmSync(folder, { recursive: true }),
  }
}

test('mail outlives both agents: it is handled once, by whoever begins later', async () => {
  using world = await homes()
  await world.alice.close()
  const early = world.bob.send(world.alice.id, 'data', bytes('1'), { receipt: 'none' })
  await early
  await world.bob.close()
  const bob = await world.openBob()
  const second = bob.send(world.alice.id, 'data', bytes('2'), { receipt: 'stored' })
  let alice = await world.openAlice()
  await second
  await alice.close()
  const seen: string[] = []
  const handler = ({ payload }: { payload: Uint8Array }) =>
    void seen.push(new TextDecoder().decode(payload))
  alice = await world.openAlice({ prepare: (agent) => void agent.handle('data', handler) })
  const receipt = await bob.send(alice.id, 'data', bytes('3'), { receipt: 'read' })
  assert.deepEqual([seen, receipt.level], [['1', '2', '3'], 'read'])
  await alice.close()
  alice = await world.openAlice({ prepare: (agent) => void agent.handle('data', handler) })
  await bob.send(alice.id, 'data', bytes('4'), { receipt: 'read' })
  assert.deepEqual(seen, ['1', '2', '3', '4'])
  await Promise.all([alice.close(), bob.close()])
})

test('an inbox is read at its reader’s pace: what is not acknowledged comes again', async () => {
  const { alice, bob } = await couple()
  await using _alice = alice
  await using _bob = bob
  for (const priority of ['low', 'normal', 'critical'] as const)
    await bob.send(alice.id, 'data', bytes(priority), { receipt: 'stored', priority })
  const text = (mail: { payload: unknown } | undefined) =>
    new TextDecoder().decode(mail?.payload as Uint8Array)
  {
    using reader = alice.mail.inbox()
    const first = await reader.next()
    assert.equal(text(first), 'critical')
    await first?.ack()
    assert.equal(text(await reader.next()), 'normal')
  }
  using reader = alice.mail.inbox()
  const seen: string[] = []
  for await (const mail of reader) {
    seen.push(text(mail))
    if (seen.length === 2) break
  }
  assert.deepEqual(seen, ['normal', 'low'])
  assert.deepEqual(alice.mail.box.stats.unread, { messages: 1, bytes: 3 })
  assert.equal(await alice.mail.inbox().next({ timeoutMs: 0 }).then(text), 'low')
})

test('mail of a type that the agent does not know reaches its reader as bytes', async () => {
  const { alice, bob } = await couple()
  await using _alice = alice
  await using _bob = bob
  registerBytes(bob, 'news-from-bob')
  const read = bob.send(alice.id, 'news-from-bob', bytes('all is well'), { receipt: 'read' })
  const mail = await alice.mail.inbox().next()
  assert.deepEqual([mail?.type, mail?.payload], ['news-from-bob', bytes('all is well')])
  await mail?.ack()
  assert.equal((await read).level, 'read')
})

test('a misspelt receipt or priority is refused, and no mail is sent', async () => {
  const { alice, bob } = await couple()
  await using _alice = alice
  await using _bob = bob
  const heard: string[] = []
  alice.handle('data', ({ payload }) => void heard.push(new TextDecoder().decode(payload)))
  for (const [options, message] of [
    [{ receipt: 'red' }, /receipt must be one of none, .*, not "red"/],
    [{ priority: 'urgent' }, /priority must be one of critical, .*, not "urgent"/],
  ] as const) {
    const sending = async () =>
      await bob.mail.send(alice.id, 'data', bytes('wrong'), options as never)
    await assert.rejects(sending, { code: 'FABRIC_OPTION', message })
  }
  await bob.mail.send(alice.id, 'data', bytes('right'), { receipt: 'read' })
  assert.deepEqual(heard, ['right'])
})
