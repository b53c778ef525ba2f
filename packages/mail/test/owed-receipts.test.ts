import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'
import { MemoryMailStore } from '../../mail/src/mailbox/memory-store.ts'
import { OwedReceipts } from '../../mail/src/mailbox/owed-receipts.ts'
import type { InboxMail } from '../../mail/src/mailbox/ports.ts'

verifies('R090')

const keys = AgentKeys.generate(systemRandom)
const clock = new VirtualClock()
const mail = (cursor: number): InboxMail => ({
  id: systemRandom.fill(new Uint8Array(16)),
  type: 'data',
  priority: 'normal',
  sequence: cursor,
  createdMs: 0,
  expiresMs: 1e9,
  receipt: 'read',
  isKeyed: false,
  payload: new Uint8Array(0),
  from: keys.agent,
  cursor,
})
const settle = () => new Promise((resolve) => setTimeout(resolve, 5))

test('a receipt that is owed while others leave follows them, whatever the moment', async () => {
  const common = { signer: keys, clock, random: systemRandom, logger: silentLogger }
  for (let steps = 0; steps < 12; steps += 1) {
    let posted = 0
    const owed = new OwedReceipts({
      ...common,
      store: new MemoryMailStore(systemRandom),
      post: () => {
        posted += 1
        if (posted === 1) void oweAfter(steps)
      },
    })
    const oweAfter = async (turns: number) => {
      for (let i = 0; i < turns; i += 1) await undefined
      owed.owe(mail(2), 'read')
    }
    owed.owe(mail(1), 'read')
    await settle()
    assert.equal(posted, 2, `${steps} steps after the first`)
  }
})

test('receipts that cannot be signed leave when the key is back', async () => {
  let posted = 0
  let isThere = false
  const signer = {
    agent: keys.agent,
    publicKey: keys.publicKey,
    sign: (message: Uint8Array) => {
      if (!isThere) throw new Error('the token is not plugged in')
      return keys.sign(message)
    },
  }
  const owed = new OwedReceipts({
    signer,
    clock,
    random: systemRandom,
    logger: silentLogger,
    store: new MemoryMailStore(systemRandom),
    post: () => {
      posted += 1
    },
  })
  owed.owe(mail(1), 'read')
  await settle()
  assert.equal(posted, 0)
  isThere = true
  await clock.advance(60_000)
  await settle()
  assert.equal(posted, 1)
})
