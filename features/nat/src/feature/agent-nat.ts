// Gives hole punching what it needs of an agent and of its machine.

import { networkInterfaces } from 'node:os'
import type { FeatureHost } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { DatagramTransport } from '@myelin/transport'
import { HolePorts } from '../hole-ports.ts'
import { HolePunching } from '../hole-punching.ts'
import { HoleTransport, holesAddress } from '../hole-transport.ts'
import { defaultRouter } from './default-router.ts'

export interface NatCore {
  readonly datagramTransport: DatagramTransport
  readonly mesh: { member(agent: AgentId): object | undefined } | undefined
}

type NatHost = FeatureHost<
  { readonly nat: { readonly guessPorts: boolean; readonly askRouter: boolean } },
  NatCore
>

/** What has to exist before the agent listens. */
export interface Holes {
  readonly ports: HolePorts
  readonly transport: HoleTransport
}

export function prepareHoles({ core, fabric }: NatHost): Holes {
  const ports = new HolePorts(core.datagramTransport, () => fabric.addresses)
  return { ports, transport: new HoleTransport() }
}

export async function startPunching(host: NatHost, holes: Holes): Promise<HolePunching> {
  const { fabric, core, guard, settings, clock, random, logger } = host
  await fabric.listen(holesAddress)
  return new HolePunching({
    ...holes,
    agent: fabric,
    clock,
    random,
    logger,
    guesses: settings.nat.guessPorts,
    router: settings.nat.askRouter ? defaultRouter : undefined,
    observes: ({ agent, transport }) =>
      transport === 'libp2p' || core.mesh?.member(agent) !== undefined,
    hosts: () =>
      Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
    admits: (address) => guard.admitsAddress(address),
  })
}
