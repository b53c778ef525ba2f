// Two agents behind routers meet through a third. Both send numbers from the first moment, so that
// a move of their session shows whether a message is lost or overtaken.

import assert from 'node:assert/strict'
import { systemRandom } from '@myelin/base/system'
import { type Machine, Networks } from '@myelin/fixtures/networks/namespaces'
import {
  publicMachine,
  type RouterKind,
  routerKinds,
  site,
} from '@myelin/fixtures/networks/routers'
import { MeshKey } from '@myelin/identity'
import type { NatReport, PunchOutcome } from '@myelin/nat'
import type { CreateAgentOptions } from '@myelin/node'
import { type Member, startMember } from './members.ts'

export const memberOptions = {
  mesh: { key: MeshKey.generate(systemRandom).toText(), isOn: true },
} satisfies CreateAgentOptions

const listen = ['/ip4/0.0.0.0/tcp/4001']

export interface Meeting {
  readonly outcome: PunchOutcome
  /** The messages of both agents that have arrived in order, and those sent on the detour. */
  readonly messages: number
  readonly detoured: number
}

/** Each agent behind a router has to find out its kind, with the help of two public ones. */
export async function nameRouters(): Promise<void> {
  await using networks = new Networks('public', ...routerKinds.map((_, index) => `home${index}`))
  const start = (name: string, machine: Machine) =>
    startMember(machine, { ...memberOptions, name, listen })
  const [first, second] = await Promise.all([
    start('first', publicMachine(networks, 'first', 101)),
    start('second', publicMachine(networks, 'second', 102)),
  ])
  await second.ask('join', first.address)
  const report = async (kind: string, member: Member) => {
    const { type, isSequential, reason } = await member.ask<NatReport>('nat')
    console.log(`${kind.padEnd(21)} ${type.padEnd(16)} ${reason}`)
    const order = type === 'symmetric' ? (isSequential ? '-sequential' : '-random') : ''
    assert.equal(type + order, kind)
  }
  await report('none', second)
  for (const [index, kind] of routerKinds.entries()) {
    const member = await start(kind, site(networks, `home${index}`, index + 1, kind).machine)
    for (const { address } of [first, second]) await member.ask('join', address)
    await report(kind, member)
    member.kill()
  }
}

export type TwoHomes = ReturnType<typeof twoHomes>

/** The internet with an agent in it, and two homes. */
export function twoHomes(east: RouterKind, west: RouterKind) {
  const networks = new Networks('public', 'east', 'west')
  return {
    networks,
    hub: publicMachine(networks, 'hub', 100),
    east: site(networks, 'east', 1, east),
    west: site(networks, 'west', 2, west),
    [Symbol.asyncDispose]: () => networks[Symbol.asyncDispose](),
  }
}

/** If a hole opens, the agent in the middle is killed, and the numbers have to go on. */
export async function meet(
  machines: readonly [hub: Machine, east: Machine, west: Machine],
  options: CreateAgentOptions = {},
): Promise<Meeting> {
  const [hub, ...members] = (await Promise.all(
    ['hub', 'east', 'west'].map((name, index) =>
      startMember(machines[index] as Machine, {
        ...memberOptions,
        name,
        listen,
        ...(index > 0 && options),
      }),
    ),
  )) as [Member, Member, Member]
  for (const member of members) await member.ask('join', hub.address)
  return await exchange(hub, members, members[1].id)
}

/** The first of the two members calls the other at `address`. */
export async function exchange(
  hub: Member,
  members: readonly [Member, Member],
  address: string,
): Promise<Meeting> {
  const [east, west] = members
  const both = <Answer>(word: string, texts: readonly (string | number)[]) =>
    Promise.all(members.map((member, index) => member.ask<Answer>(word, texts[index])))
  await both('count', [address, east.id])
  const [outcome] = await both<PunchOutcome>('outcome', [west.id, east.id])
  if (outcome?.isOpen) hub.kill()
  const counts = await both<{ heard: number; sent: Record<string, number> }>('hear', [200, 200])
  const sum = (of: (count: (typeof counts)[0]) => number) => counts.reduce((n, c) => n + of(c), 0)
  const [messages, detoured] = [
    sum(({ heard }) => heard),
    sum(({ sent }) => sent.tunnel ?? sent.libp2p ?? 0),
  ]
  return { outcome: outcome as PunchOutcome, messages, detoured }
}
