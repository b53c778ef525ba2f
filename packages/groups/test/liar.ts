// What a member can do that keeps old states and writes its own frames.

import { ByteReader, ByteWriter, emptyBytes } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { KeyPackage } from 'ts-mls/keyPackage.js'
import { type Ancestor, encodeLineage } from '../src/epochs/lineage.ts'
import { type CommitOrder, cipherSuite, deterministicOrder } from '../src/index.ts'
import { makeOwnKeys } from '../src/joining/own-keys.ts'
import { encodeFrame, type FrameKind, noEpoch } from '../src/messages/frame.ts'
import { type Flight, type Guest, groupOf, Room } from './room.ts'

/** Alice is the admin. Dave's commits outrank all others, as they do by chance or on his own epochs. */
export async function team() {
  const lucky = new Set<string>()
  const order: CommitOrder = (claim) =>
    Uint8Array.of(lucky.has(claim.by) ? 0 : 1, ...deterministicOrder(claim))
  const room = new Room(order)
  const { id, guests } = await room.group(4)
  const [alice, bob, dave, mallory] = guests as [Guest, Guest, Guest, Guest]
  lucky.add(dave.agent).add(mallory.agent)
  return { room, id, alice, bob, dave, mallory }
}

export function frameOf(kind: FrameKind, group: string, body: Uint8Array): Uint8Array {
  return encodeFrame({ kind, group, epoch: noEpoch, body })
}

export function lineageOf({ records }: Guest, id: string): Ancestor[] {
  const stored: [string, string][] = JSON.parse(
    Buffer.from(records.get(`${id}/lineage`) ?? '').toString(),
  )
  return stored.map(([name, rank]) => ({ id: name, rank: Buffer.from(rank, 'hex') }))
}

/** A lineage that claims one epoch more than the victim has. */
export function longerThan(victim: Guest, id: string): Ancestor[] {
  return [...lineageOf(victim, id), { id: 'ab'.repeat(16), rank: emptyBytes }]
}

/** The GroupInfo that `helper` sends to `asker`, with all commits after the first epoch of `asker`. */
export async function stateOf(
  room: Room,
  helper: Guest,
  asker: Guest,
  id: string,
): Promise<Uint8Array> {
  const known = new Set(lineageOf(helper, id).map((ancestor) => ancestor.id))
  const first = lineageOf(asker, id).find((ancestor) => known.has(ancestor.id))
  const question = frameOf('lineage', id, encodeLineage(first ? [first] : []))
  const [answer] = await room.intercept(() => helper.groups.receive(asker.agent, question))
  const reader = new ByteReader((answer as Flight).frame.subarray(34))
  reader.bytes32(1 << 16)
  return reader.rest()
}

/** Makes the victim ask the liar, and answers with `info` under any lineage. Returns the fault. */
export async function offer(
  room: Room,
  { liar, victim, id }: { liar: Guest; victim: Guest; id: string },
  info: Uint8Array,
  lineage: readonly Ancestor[] = longerThan(victim, id),
): Promise<string> {
  const claimed = encodeLineage(lineage)
  await room.clock.advance(31_000)
  await room.intercept(() => victim.groups.receive(liar.agent, frameOf('lineage', id, claimed)))
  const body = new ByteWriter().bytes32(claimed).put(info).finish()
  const result = await victim.groups.receive(liar.agent, frameOf('state', id, body))
  return result.ok ? 'taken' : result.fault
}

export async function deliver(flights: readonly Flight[], guest: Guest): Promise<string[]> {
  const results: string[] = []
  for (const { from, frame } of flights.filter(({ to }) => to === guest.agent)) {
    const result = await guest.groups.receive(from, frame)
    results.push(result.ok ? result.value : result.fault)
  }
  return results
}

export function suiteOf({ keys }: Guest) {
  return cipherSuite(1, { random: systemRandom, signer: keys })
}

export async function keyPackageOf(guest: Guest): Promise<KeyPackage> {
  return (await makeOwnKeys(guest.keys, suiteOf(guest))).keyPackage
}

/** All that a member knows of who is in its group and who decides. */
export function viewOf(guest: Guest, id: string) {
  const { authenticator, charter, members } = groupOf(guest, id)
  return { authenticator, charter, members: members.map(({ agent }) => agent) }
}
