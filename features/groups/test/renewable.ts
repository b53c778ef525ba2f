// A group for the tests of renewals and elections.

import { type Guest, groupOf, Room } from '@myelin/fixtures/groups/room'
import { eventually } from '@myelin/testkit'

/** Ann is the admin. */
export async function renewable(count: number) {
  const room = new Room()
  const { id, guests } = await room.group(count)
  const [ann, bob, dia, eve, fay] = guests as [Guest, Guest, Guest, Guest, Guest]
  return { room, id, ann, bob, dia, eve, fay }
}

/** Delivers until the name stands for the group `id` at all these members. */
export async function moved(room: Room, id: string, guests: readonly Guest[]): Promise<void> {
  const haveMoved = async (): Promise<boolean> => {
    await room.settle()
    return guests.every((guest) => groupOf(guest, 'room').id === id)
  }
  await eventually(haveMoved, { what: 'the move to the successor', everyMs: 0 })
  await room.settle()
}
