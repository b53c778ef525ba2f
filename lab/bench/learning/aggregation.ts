// One secure aggregation in a single process, with the time of its members and of its server kept apart.

import { signerOf, termsOf, unwrap } from '@myelin/fixtures/learning/cohort'
import { AgentKeys } from '@myelin/identity'
import { Aggregation, AggregationMember } from '@myelin/learning'
import { SeededRandom } from '@myelin/testkit'
import { median } from '../harness.ts'
import { Stopwatch } from './stopwatch.ts'

const droppedShare = 0.3

/** Returns the milliseconds of a member that stays to the end (median), and the seconds of the server. */
export async function aggregationTurn({
  members: count,
  values,
}: {
  readonly members: number
  readonly values: number
}): Promise<readonly number[]> {
  const random = new SeededRandom('bench')
  const terms = termsOf(values)
  const server = new Stopwatch()
  const aggregation = new Aggregation(terms)
  const joined: { readonly member: AggregationMember; readonly publicKey: Uint8Array }[] = []
  for (let at = 0; at < count; at += 1) {
    const { publicKey, ...keys } = keysOf(random)
    const member = new AggregationMember({ terms, random, signer: keys.signer })
    const advertised = unwrap(await member.advertise())
    unwrap(server.run(() => aggregation.takeKeys(publicKey, advertised)))
    joined.push({ member, publicKey })
  }
  const roster = unwrap(server.run(() => aggregation.closeRoster())).members
  const members = joined
    .map(({ member, publicKey }) => ({
      member,
      place: aggregation.numberOf(publicKey),
      own: new Stopwatch(),
    }))
    .sort((a, b) => a.place - b.place)
  for (const { member, place, own } of members) {
    const offer = unwrap(own.run(() => member.shareKeys(roster)))
    unwrap(server.run(() => aggregation.takeShares(place, offer)))
  }
  const staying = members.slice(Math.floor(droppedShare * count))
  const expected = new Uint32Array(values + 1)
  for (const { member, place, own } of staying) {
    const vector = new Uint32Array(values + 1).fill(place)
    for (let at = 0; at < expected.length; at += 1) expected[at]! += place
    const received = server.run(() => aggregation.sharesFor(place))
    const masked = unwrap(own.run(() => member.mask(received, vector)))
    unwrap(server.run(() => aggregation.takeVector(place, masked)))
  }
  const attendance = unwrap(server.run(() => aggregation.closeVectors()))
  for (const { member, place } of staying) {
    const signature = unwrap(await member.consent(attendance))
    unwrap(server.run(() => aggregation.takeConsent(place, signature)))
  }
  const consents = unwrap(server.run(() => aggregation.closeConsents()))
  for (const { member, place, own } of staying) {
    const opened = unwrap(own.run(() => member.open(consents)))
    unwrap(server.run(() => aggregation.takeOpened(place, opened)))
  }
  const sum = unwrap(server.run(() => aggregation.finish()))
  if (!sum.every((value, at) => value === expected[at])) throw new Error('the sum is wrong')
  return [median(staying.map(({ own }) => own.ms)), server.ms / 1_000]
}

function keysOf(random: SeededRandom) {
  const keys = AgentKeys.generate(random)
  return { publicKey: keys.publicKey, signer: signerOf(keys) }
}
