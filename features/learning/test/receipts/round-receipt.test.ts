import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sha256 } from '@myelin/crypto'
import { faultOf, signerOf, unwrap } from '@myelin/fixtures/learning/cohort'
import { AgentKeys } from '@myelin/identity'
import { checkReceipt, issueReceipts, type OwnPart, type ProvenReceipt } from '@myelin/learning'
import { SeededRandom, verifies } from '@myelin/testkit'

const random = new SeededRandom('receipts')
const coordinator = AgentKeys.generate(random)
const hash = (text: string) => sha256(new TextEncoder().encode(text))
const hashes = { before: hash('before'), after: hash('after') }
const terms = { round: 3, ...hashes, epsilon: 2.5, sampling: 'poisson' as const }

async function round(count: number) {
  const contributions = Array.from({ length: count }, (_, at) => {
    return { publicKey: AgentKeys.generate(random).publicKey, commitment: hash(`update ${at}`) }
  })
  const receipts = await issueReceipts(signerOf(coordinator), terms, contributions)
  const own = (at: number): OwnPart => {
    return { ...contributions[at]!, coordinator: coordinator.publicKey, before: terms.before }
  }
  return { receipts, own }
}

test('every worker finds its own update in the receipt of the round, however many there are', async () => {
  verifies('R296')
  for (const count of [1, 2, 3, 7, 8, 13]) {
    const { receipts, own } = await round(count)
    for (const [at, proven] of receipts.entries()) {
      const { root: _, ...stated } = unwrap(checkReceipt(proven, own(at)))
      assert.deepEqual(stated, { ...terms, participants: count })
      if (count > 1)
        assert.equal(faultOf(checkReceipt(proven, own((at + 1) % count))), 'update_not_counted')
    }
  }
})

test('a receipt proves nothing about another update, other weights, or with another signature', async () => {
  verifies('R296')
  const { receipts, own } = await round(5)
  const faultWith = (change: Partial<ProvenReceipt>, part: Partial<OwnPart> = {}) =>
    faultOf(checkReceipt({ ...receipts[2]!, ...change }, { ...own(2), ...part }))
  assert.equal(faultWith({}), 'none')
  assert.equal(faultWith({}, { commitment: hash('another update') }), 'update_not_counted')
  assert.equal(faultWith({}, { before: hash('other weights') }), 'weights_differ')
  assert.equal(faultWith({ index: 1 }), 'update_not_counted')
  assert.equal(faultWith({ proof: receipts[1]!.proof }), 'update_not_counted')
  assert.equal(faultWith({}, { coordinator: own(1).publicKey }), 'receipt_unsigned')
  const { receipt } = receipts[2]!
  for (const at of receipt.keys())
    assert.equal(faultWith({ receipt: receipt.with(at, receipt[at]! ^ 1) }), 'receipt_unsigned')
})
