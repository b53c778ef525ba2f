import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Cohort, faultOf, randomVectors, termsOf, unwrap } from '@myelin/fixtures/learning/cohort'
import type { Attendance } from '@myelin/learning'
import { verifies } from '@myelin/testkit'

const count = 7

/** All members have sent their vectors, and await the attendance. */
async function masked(): Promise<Cohort> {
  const cohort = await Cohort.gather(count, termsOf(3))
  cohort.share()
  cohort.mask(randomVectors(count, 4, cohort.random))
  return cohort
}

const everybody = Array.from({ length: count }, (_, place) => place)

test('a member refuses every list with which the server could get both of its secrets', async () => {
  verifies('R242')
  const lies: Readonly<Record<string, Attendance>> = {
    both_shares_requested: { present: everybody, dropped: [1] },
    member_named_twice: { present: [...everybody, 1], dropped: [] },
    member_unknown: { present: [...everybody, 99], dropped: [] },
    present_too_few: { present: [0, 1], dropped: [2, 3, 4, 5, 6] },
    self_declared_dropped: { present: [1, 2, 3, 4, 5, 6], dropped: [0] },
    attendance_contradictory: { present: [0, 1, 2, 3, 4, 5], dropped: [] },
  }
  for (const [fault, attendance] of Object.entries(lies)) {
    const victim = (await masked()).members[0]!
    assert.equal(faultOf(await victim.consent(attendance)), fault)
    // It gives nothing away after that, whatever the server says.
    const honest = { present: everybody, dropped: [] }
    assert.equal(faultOf(await victim.consent(honest)), 'message_out_of_order')
    assert.equal(faultOf(victim.open({ members: [], signatures: [] })), 'message_out_of_order')
  }
})

test('a server that tells two halves different things gets the shares of neither', async () => {
  verifies('R242')
  const { members } = await masked()
  // It wants the own seed of member 6 from some, and its mask key from the others.
  const versions = [
    { present: everybody, dropped: [] },
    { present: [0, 1, 2, 3, 4, 5], dropped: [6] },
  ]
  const versionOf = (place: number) => versions[place % 2]!
  const signatures = new Map<number, Uint8Array>()
  for (const place of [0, 1, 2, 3, 4, 5])
    signatures.set(place, unwrap(await members[place]!.consent(versionOf(place))))
  const consents = { members: [...signatures.keys()], signatures: [...signatures.values()] }
  for (const place of [0, 1])
    assert.equal(faultOf(members[place]!.open(consents)), 'consent_forged')
  const agreeing = consents.members.filter((place) => place % 2 === 0)
  const few = { members: agreeing, signatures: agreeing.map((place) => signatures.get(place)!) }
  assert.equal(faultOf(members[2]!.open(few)), 'consents_too_few')
  const again = { members: [0, 0, 0, 0, 0, 2, 4], signatures: Array(7).fill(signatures.get(0)) }
  assert.equal(faultOf(members[4]!.open(again)), 'member_named_twice')
})

test('a member refuses lists of keys that the server has changed', async () => {
  const faultFor = async (change: (roster: Uint8Array[]) => Uint8Array[]) => {
    const cohort = await Cohort.gather(count, termsOf(3))
    return faultOf(cohort.members[3]!.shareKeys(change(cohort.roster)))
  }
  const flipped = (keys: Uint8Array, at: number) => keys.with(at, keys[at]! ^ 1)
  assert.equal(await faultFor((roster) => roster), 'none')
  assert.equal(await faultFor((roster) => roster.slice(0, 2)), 'members_too_few')
  assert.equal(await faultFor((roster) => roster.toReversed()), 'members_out_of_order')
  assert.equal(await faultFor((roster) => [roster[0]!, ...roster]), 'members_out_of_order')
  assert.equal(await faultFor((roster) => roster.toSpliced(3, 1)), 'own_keys_missing')
  // Byte 32 belongs to the channel key, byte 64 to the mask key.
  for (const at of [32, 64]) {
    const swapped = (roster: Uint8Array[]) => roster.with(0, flipped(roster[0]!, at))
    assert.equal(await faultFor(swapped), 'keys_unsigned')
  }
  const older = await Cohort.gather(count, termsOf(3, 1))
  assert.equal(await faultFor((roster) => roster.with(0, older.roster[0]!)), 'keys_unsigned')
  assert.equal(await faultFor(() => older.roster), 'own_keys_missing')
})

test('a member refuses shares that were changed, or were sent to somebody else', async () => {
  const faultFor = async (change: (sealed: Uint8Array[], members: number[]) => void) => {
    const cohort = await Cohort.gather(count, termsOf(3))
    cohort.share()
    const { members, sealed } = cohort.aggregation.sharesFor(0)
    change(sealed, members)
    return faultOf(cohort.members[0]!.mask({ members, sealed }, new Uint32Array(4)))
  }
  assert.equal(await faultFor(() => {}), 'none')
  assert.equal(await faultFor((sealed) => (sealed[0]![5]! ^= 1)), 'shares_forged')
  assert.equal(await faultFor((sealed) => sealed.reverse()), 'shares_forged')
  assert.equal(await faultFor((_, members) => (members[0] = 0)), 'shares_unexpected')
  const keepTwo = (sealed: Uint8Array[], members: number[]) => {
    sealed.length = 2
    members.length = 2
  }
  assert.equal(await faultFor(keepTwo), 'shares_too_few')
})

test('what the server sees of a vector says nothing about it', async () => {
  verifies('R242')
  const cohort = await Cohort.gather(3, termsOf(9_999), 'view')
  cohort.share()
  const view = unwrap(
    cohort.members[0]!.mask(cohort.aggregation.sharesFor(0), new Uint32Array(10_000)),
  )
  // All-zero values leave words that are spread evenly. Chi-squared with 255 degrees of freedom is
  // below 350 except for one case in 10,000.
  const counts = new Array<number>(256).fill(0)
  for (const word of view) counts[word >>> 24]! += 1
  const expected = view.length / 256
  const chiSquared = counts.reduce((sum, one) => sum + (one - expected) ** 2 / expected, 0)
  assert.ok(chiSquared < 350, `${chiSquared}`)
  assert.ok(new Set(view).size > 9_980)
})
