import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  Cohort,
  faultOf,
  randomVectors,
  signerOf,
  sumOf,
  termsOf,
  unwrap,
} from '@myelin/fixtures/learning/cohort'
import { AgentKeys } from '@myelin/identity'
import { Aggregation, AggregationMember } from '@myelin/learning'

test('a wrong share of one member is noticed, and the others restore the sum without it', async () => {
  const cohort = await Cohort.gather(7, termsOf(3))
  const vectors = randomVectors(7, 4, cohort.random)
  cohort.share()
  cohort.mask(vectors, [6])
  const consents = await cohort.agree(unwrap(cohort.aggregation.closeVectors()))
  for (const place of consents.members) {
    const opened = unwrap(cohort.members[place]!.open(consents))
    if (place === 2) for (const share of opened.shares) share.fill(1)
    unwrap(cohort.aggregation.takeOpened(place, opened))
  }
  assert.deepEqual(unwrap(cohort.aggregation.finish()), sumOf(vectors.slice(0, 6)))
})

test('an aggregation refuses what does not belong into it, and goes on', async () => {
  const terms = termsOf(3)
  const cohort = await Cohort.gather(4, terms)
  const { aggregation, members, random } = cohort
  const stranger = AgentKeys.generate(random)
  const late = new AggregationMember({ terms, random, signer: signerOf(stranger) })
  const keys = unwrap(await late.advertise())
  assert.equal(faultOf(aggregation.takeKeys(stranger.publicKey, keys)), 'member_not_awaited')
  const other = new Aggregation({ ...terms, round: 5 })
  assert.equal(faultOf(other.takeKeys(stranger.publicKey, keys)), 'keys_unsigned')
  assert.equal(faultOf(other.takeKeys(new Uint8Array(32), keys)), 'keys_of_another')
  assert.equal(faultOf(other.takeKeys(stranger.publicKey, keys.subarray(1))), 'keys_malformed')

  const offer = unwrap(members[0]!.shareKeys(cohort.roster))
  const part = { ...offer, members: offer.members.slice(1), sealed: offer.sealed.slice(1) }
  assert.equal(faultOf(aggregation.takeShares(0, part)), 'shares_incomplete')
  assert.equal(faultOf(aggregation.takeShares(0, offer)), 'none')
  assert.equal(faultOf(aggregation.takeShares(0, offer)), 'member_not_awaited')
  assert.equal(faultOf(aggregation.takeShares(-1, offer)), 'member_not_awaited')
  assert.equal(faultOf(aggregation.takeVector(0, new Uint32Array(9))), 'vector_length_invalid')
  assert.equal(faultOf(aggregation.takeVector(1, new Uint32Array(4))), 'member_not_awaited')
  assert.equal(faultOf(aggregation.takeConsent(0, new Uint8Array(64))), 'member_not_awaited')
  assert.equal(faultOf(aggregation.closeVectors()), 'members_too_few')
})
