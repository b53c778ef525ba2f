// Members who change the group at the same time, in any order of arrival, with some of them away or restarted: all end in
// the same epoch, and each has read what the others said, once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import * as fc from 'fast-check'

const memberCount = 4

const action = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('say' as const), by: fc.nat(3) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('update' as const), by: fc.nat(3) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('invite' as const), by: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('remove' as const), by: fc.nat(3) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('away' as const), by: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart' as const), by: fc.nat(3) }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('deliver' as const), by: fc.nat(9) }) },
)

test('concurrent changes end in one epoch and one transcript', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(
      fc.array(action, { minLength: 5, maxLength: 40 }),
      fc.iterator(fc.nat(1000), { minLength: Infinity }),
      async (actions, chances) => {
        const choose = (count: number) => (chances.next().value ?? 0) % count
        const room = new Room()
        const { id, guests } = await room.group(memberCount)
        const said = new Map<Guest, string[]>()
        const newcomers: Guest[] = []
        for (const [i, { kind, by }] of actions.entries()) {
          const guest = guests[by % memberCount] as Guest
          const group = groupOf(guest, id)
          if (kind === 'deliver') {
            for (let n = 0; n <= by; n += 1) await room.step(choose)
          } else if (kind === 'away') guest.isOnline = !guest.isOnline
          else if (kind === 'restart') await room.restart(guest)
          else if (!group.isMember) continue
          else if (kind === 'say') {
            said.set(guest, [...(said.get(guest) ?? []), `${by} ${i}`])
            await group.send('note', bytes(`${by} ${i}`))
          } else if (kind === 'update') await group.update()
          else if (kind === 'remove') {
            const newcomer = group.members.find(({ agent }) =>
              newcomers.some((other) => other.agent === agent),
            )
            if (group.isAdmin && newcomer !== undefined) await group.remove(newcomer.agent)
          } else if (newcomers.length < 3) {
            const newcomer = await room.enter()
            newcomers.push(newcomer)
            newcomer.groups.watch((event) => {
              if (event.kind === 'invited') newcomer.groups.accept(id).catch(() => {})
            })
            await group.invite(newcomer.agent)
          }
        }
        for (const guest of room.guests.values()) guest.isOnline = true
        await room.settle(choose)
        const groups = guests.map((guest) => groupOf(guest, id))
        assert.equal(new Set(groups.map(({ authenticator }) => authenticator)).size, 1)
        const { members } = groupOf(guests[0], id)
        for (const newcomer of newcomers) {
          if (!members.some(({ agent }) => agent === newcomer.agent)) continue
          assert.equal(groupOf(newcomer, id).authenticator, groups[0]?.authenticator)
        }
        for (const reader of guests) {
          const others = [...said].filter(([speaker]) => speaker !== reader)
          const expected = others.flatMap(([, words]) => words).sort()
          assert.deepEqual((await read(reader, id)).sort(), expected)
        }
      },
    ),
    { numRuns: Number(process.env.FUZZ_RUNS ?? 12) },
  )
})
