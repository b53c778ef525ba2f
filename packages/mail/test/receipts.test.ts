import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { merkleLeafHash, merkleNodeHash, verifyEd25519 } from '@myelin/crypto'
import { AgentKeys } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { type Mail, mailPriorities } from '../../mail/src/mailbox/ports.ts'
import { receiptAt, verifyReceipt } from '../../mail/src/mailbox/receipt.ts'
import { entryOf, openReceipts, signReceipts } from '../../mail/src/mailbox/receipts.ts'

verifies('R232')

const [alice, bob, carol] = [1, 2, 3].map(() => AgentKeys.generate(systemRandom)) as [
  AgentKeys,
  AgentKeys,
  AgentKeys,
]

const mail = (sequence: number): Mail => ({
  id: new Uint8Array(16).fill(sequence),
  type: 'data',
  priority: mailPriorities[sequence % 4] as Mail['priority'],
  sequence,
  createdMs: 1,
  expiresMs: 2,
  receipt: 'read',
  isKeyed: false,
  payload: Uint8Array.of(sequence),
})

async function batch(count: number, signer = bob, level: 'stored' | 'read' | 'sent' = 'stored') {
  const entries = Array.from({ length: count }, (_, i) => entryOf(mail(i + 1), level))
  const context = { from: alice.agent, to: bob.agent, atMs: 1_700_000_000_000 }
  const bytes = await signReceipts(signer, context, entries)
  const opened = openReceipts(bytes)
  assert.ok(opened.ok)
  return { bytes, opened: opened.value }
}

test('one signature serves every mail of a batch, each proved alone', async () => {
  for (const count of [1, 2, 3, 7, 8, 1000]) {
    const { opened } = await batch(count)
    for (const index of new Set([0, 1, count >> 1, count - 1])) {
      if (index >= count) continue
      const { payload, type } = mail(index + 1)
      const terms = { mail: { content: { type, payload } }, level: 'stored' } as const
      const verified = verifyReceipt(receiptAt(opened, index).encoded, terms)
      assert.ok(verified.ok, `${index} of ${count}`)
      assert.deepEqual([verified.value.signer, verified.value.sequence], [bob.agent, index + 1])
    }
  }
})

test('what is signed is the tree of RFC 6962 over the leaves that the format names', async () => {
  const { bytes, opened } = await batch(3)
  const head = bytes.subarray(33, 33 + 72)
  const leaf = (i: number) =>
    merkleLeafHash(Buffer.concat([bytes.subarray(107 + i * 59, 107 + (i + 1) * 59), head]))
  const root = merkleNodeHash(merkleNodeHash(leaf(0), leaf(1)), leaf(2))
  const signed = Buffer.concat([
    Buffer.from('myelin receipts v1\0'),
    Buffer.from([0, 0, 0, 3]),
    root,
  ])
  assert.ok(verifyEd25519(bob.publicKey, signed, opened.signature))
})

test('a receipt that was changed anywhere is refused', async () => {
  const { bytes, opened } = await batch(5)
  const { encoded } = receiptAt(opened, 3)
  for (let at = 0; at < encoded.length; at += 1) {
    const forged = encoded.slice()
    forged[at] = (forged[at] as number) ^ 1
    assert.equal(verifyReceipt(forged).ok, false, `byte ${at}`)
    assert.equal(verifyReceipt(encoded.subarray(0, at)).ok, false, `cut at ${at}`)
  }
  for (let at = 0; at < bytes.length; at += 1) {
    const forged = bytes.slice()
    forged[at] = (forged[at] as number) ^ 1
    assert.equal(openReceipts(forged).ok, false, `byte ${at} of the batch`)
  }
})

test('a receipt says nothing of another mail, of more than it says, or of what its signer cannot know', async () => {
  const { encoded } = receiptAt((await batch(2)).opened, 0)
  const faultOf = (...args: Parameters<typeof verifyReceipt>) => {
    const verified = verifyReceipt(...args)
    return verified.ok ? undefined : verified.fault
  }
  assert.equal(faultOf(encoded, { mail: { content: mail(2) } }), 'receipt_other_mail')
  assert.equal(faultOf(encoded, { mail: { id: '02'.repeat(16) } }), 'receipt_other_mail')
  assert.equal(faultOf(encoded, { level: 'read' }), 'receipt_level')
  const kept = receiptAt((await batch(2, carol)).opened, 0).encoded
  assert.equal(faultOf(kept), 'receipt_signer')
  assert.equal(faultOf(kept, { keepers: [carol.agent] }), undefined)
  const read = receiptAt((await batch(2, carol, 'read')).opened, 0).encoded
  assert.equal(faultOf(read, { keepers: [carol.agent] }), 'receipt_signer')
})
