// Agents behind every kind of router, in network namespaces of their own: what they find out about
// their routers, which pairs get a direct session, how and how fast. Not a message may be missing.
//
//   npm run lab -- nat         all parts; needs Linux and root, ip and nft, and says so without them
//   npm run lab -- nat pairs   only the parts that are named

import assert from 'node:assert/strict'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { type RouterKind, routerKinds } from '@myelin/fixtures/networks/routers'
import { serveMappings } from '@myelin/fixtures/networks/upnp-router'
import { skipWithoutTool } from '@myelin/testkit'
import { callThroughUpnp, meetAtRelay } from './libp2p-homes.ts'
import { leaveRelay } from './libp2p-relay.ts'
import { type Meeting, meet, nameRouters, type TwoHomes, twoHomes } from './pairings.ts'
import { roam } from './roaming.ts'

const parts: Readonly<Record<string, () => Promise<void>>> = {
  types: nameRouters,
  pairs: async () => {
    for (const [index, east] of routerKinds.entries())
      for (const west of routerKinds.slice(index)) await pair(east, west)
    await pair('port-restricted', 'no-udp')
  },
  neighbours: async () => {
    await using homes = twoHomes('symmetric-random', 'symmetric-random')
    const beside = homes.networks.machine('beside', { east: '192.168.1.3' })
    beside.run('ip', ['route', 'add', 'default', 'via', '192.168.1.1'])
    // They listen nowhere, so neither can call the other.
    const meeting = await meet([homes.hub, homes.east.machine, beside], { listen: [] })
    show('two agents behind one router', meeting, true)
  },
  pcp: () =>
    withMiniupnpd(async (homes) => {
      const machines = [homes.hub, homes.east.machine, homes.west.machine] as const
      const meeting = await meet(machines, { nat: { askRouter: true } })
      show('both symmetric-random, one with PCP', meeting, true)
    }),
  upnp: () => withMiniupnpd(callThroughUpnp),
  libp2p: async () => {
    await using homes = twoHomes('port-restricted', 'port-restricted')
    show('both port-restricted, a relay of libp2p', await meetAtRelay(homes), true)
  },
  dcutr: leaveRelay,
  roaming: roam,
}

const named = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts)
if (skipWithoutNamespaces !== false) console.log(`nat: skipped: ${skipWithoutNamespaces}`)
else
  for (const name of named) {
    const part = parts[name]
    if (part === undefined) throw new Error(`the parts are ${Object.keys(parts).join(', ')}`)
    console.log(`\n${name}`)
    await part()
  }

async function pair(east: RouterKind, west: RouterKind): Promise<void> {
  await using homes = twoHomes(east, west)
  const meeting = await meet([homes.hub, homes.east.machine, homes.west.machine])
  // If both routers take new ports and one of them at random, there is nothing to aim at.
  const isHopeless =
    west === 'no-udp' || (east.startsWith('symmetric') && west === 'symmetric-random')
  show(`${east.padEnd(21)} ${west}`, meeting, !isHopeless)
}

async function withMiniupnpd(run: (homes: TwoHomes) => Promise<void>): Promise<void> {
  const skip = skipWithoutTool('miniupnpd')
  if (skip !== false) return console.log(`skipped: ${skip}; run npm run install:servers`)
  await using homes = twoHomes('symmetric-random', 'symmetric-random')
  await serveMappings(homes.east, 'east')
  await run(homes)
}

function show(what: string, { outcome, messages, detoured }: Meeting, isExpected: boolean): void {
  const result = outcome.isOpen
    ? `direct, ${outcome.way}, ${Math.round(outcome.tookMs)} ms`.padEnd(31)
    : `tunnel: ${outcome.reason};`
  console.log(
    `${what.padEnd(43)} ${result} ${messages} in order, ${detoured} of them by the detour`,
  )
  assert.equal(outcome.isOpen, isExpected)
}
