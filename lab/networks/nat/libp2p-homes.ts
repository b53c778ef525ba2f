// Agents behind routers that use libp2p instead of a mesh.

import { internet } from '@myelin/fixtures/networks/routers'
import type { CreateAgentOptions } from '@myelin/node'
import { startMember } from './members.ts'
import { exchange, type Meeting, memberOptions, type TwoHomes } from './pairings.ts'

const optionsOf = (name: string, libp2p: CreateAgentOptions['libp2p']): CreateAgentOptions => ({
  name,
  mesh: { key: memberOptions.mesh.key },
  libp2p: { isOn: true, ...libp2p },
})

/** The session begins on a relay, which is an agent too and observes both. */
export async function meetAtRelay(homes: TwoHomes): Promise<Meeting> {
  const listen = [`/ip4/${internet}.100/tcp/4001`]
  const relay = await startMember(homes.hub, optionsOf('relay', { listen, serveRelay: true }))
  const bootstrap = [relay.address.replace('/libp2p', '')]
  const [east, west] = await Promise.all([
    startMember(homes.east.machine, optionsOf('east', { listen: [], bootstrap })),
    startMember(homes.west.machine, optionsOf('west', { listen: [], bootstrap })),
  ])
  for (const member of [east, west]) await member.ask('join', relay.address)
  return await exchange(relay, [east, west], await west.ask('address', '/p2p-circuit/'))
}

/** An agent has its router open a TCP port, and one in the internet calls it there. */
export async function callThroughUpnp(homes: TwoHomes): Promise<void> {
  const listen = ['/ip4/0.0.0.0/tcp/4001']
  const [caller, hidden] = await Promise.all([
    startMember(homes.hub, optionsOf('caller', { listen: [] })),
    startMember(homes.east.machine, optionsOf('hidden', { listen, upnp: true })),
  ])
  const address = await hidden.ask<string>('address', `/${homes.east.host}/`)
  await caller.ask('count', address)
  const { heard } = await hidden.ask<{ heard: number }>('hear', 200)
  console.log(`called at ${address.replace(/\/p2p\/.*/, '')}; ${heard} in order`)
}
