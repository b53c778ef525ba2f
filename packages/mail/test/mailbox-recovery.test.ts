// The store of a mailbox fails and takes mail again: nobody has to begin anew.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { verifies } from '@myelin/testkit'
import { MemoryMailStore } from '../../mail/src/mailbox/memory-store.ts'

verifies('R090', 'R091')

class FragileStore extends MemoryMailStore {
  #failure: Error | undefined
  readonly #failed: ((error: Error) => void)[] = []
  readonly #recovered: (() => void)[] = []

  constructor() {
    super(systemRandom)
  }

  override watchFailure(failed: (error: Error) => void): void {
    this.#failed.push(failed)
  }

  watchRecovery(recovered: () => void): void {
    this.#recovered.push(recovered)
  }

  fail(): void {
    this.#failure = new Error('the disk is full')
    for (const tell of this.#failed) tell(this.#failure)
  }

  recover(): void {
    this.#failure = undefined
    for (const tell of this.#recovered) tell()
  }

  override settled(): Promise<void> {
    return this.#failure === undefined ? super.settled() : Promise.reject(this.#failure)
  }

  override note(...args: Parameters<MemoryMailStore['note']>): void {
    if (this.#failure !== undefined) throw this.#failure
    super.note(...args)
  }

  override accept(...args: Parameters<MemoryMailStore['accept']>): number {
    if (this.#failure !== undefined) throw this.#failure
    return super.accept(...args)
  }
}

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (mail: { payload: unknown } | undefined) =>
  new TextDecoder().decode(mail?.payload as Uint8Array)

test('a reader goes on when the store is back, and what it has is not given out again', async () => {
  const world = new MailWorld()
  const { alice, clock } = world
  const store = new FragileStore()
  const bob = world.resident({}, store)
  world.way(alice, bob)
  const send = (name: string) =>
    alice.mailbox.send(bob.keys.agent, 'data', bytes(name), { receipt: 'stored' })
  const sent = ['1', '2'].map(send)
  await world.settle()
  await Promise.all(sent)
  const reader = bob.mailbox.reader()
  const first = await reader.next()
  assert.equal(text(first), '1')
  store.fail()
  const late = send('3')
  const next = reader.next()
  await clock.advance(10_000)
  assert.equal(alice.mailbox.stats.outbox[0]?.messages, 1, 'what cannot be kept is not confirmed')
  store.recover()
  assert.equal(text(await next), '2')
  await first?.ack()
  await clock.advance(60_000)
  assert.equal((await late)?.level, 'stored')
  assert.equal(text(await reader.next({ timeoutMs: 0 })), '3')
  assert.equal(await reader.next({ timeoutMs: 0 }), undefined)
  assert.equal(bob.mailbox.stats.unread.messages, 2, 'the first one was read')
})

test('mail that waited to leave does so when the store is back', async () => {
  const world = new MailWorld()
  const { bob, clock } = world
  const store = new FragileStore()
  const alice = world.resident({}, store)
  const way = world.way(alice, bob, 'direct', false)
  const sent = alice.mailbox.send(bob.keys.agent, 'data', bytes('1'), { receipt: 'stored' })
  const refused = assert.rejects(sent, /disk is full/)
  await world.settle()
  store.fail()
  await refused
  way.isOpen = true
  await clock.advance(1000)
  assert.equal(bob.mailbox.stats.accepted, 0)
  store.recover()
  await clock.advance(1000)
  assert.equal(bob.mailbox.stats.accepted, 1)
})
