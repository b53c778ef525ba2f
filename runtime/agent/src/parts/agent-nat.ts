// Hole punching for an agent whose sessions may lead through others: in a mesh, or over libp2p.

import { networkInterfaces } from 'node:os'
import type { HolePorts, HolePunching, HoleTransport } from '@myelin/nat'
import type { DatagramTransport } from '@myelin/transport'
import type { Creation } from './belongings.ts'
import { defaultRouter } from './default-router.ts'

/** What has to exist before the agent does. */
export interface Holes {
  readonly ports: HolePorts
  readonly transport: HoleTransport
}

/** Resolves with undefined for an agent that punches no holes. */
export async function prepareHoles(
  { configuration, options, opened, agent }: Creation,
  datagrams: DatagramTransport,
): Promise<Holes | undefined> {
  const { nat, mesh, libp2p, htx } = configuration
  const isHidden = htx.isRequired || options.isolation !== undefined
  if (!nat.punchHoles || !(mesh.isOn || libp2p.isOn) || isHidden) return undefined
  const { HolePorts, HoleTransport } = await import('@myelin/nat')
  const ports = opened.use(new HolePorts(datagrams, () => agent().addresses))
  return { ports, transport: new HoleTransport() }
}

export async function openAgentNat(creation: Creation, holes: Holes): Promise<HolePunching> {
  const { configuration, clock, random, logger } = creation
  const { fabric, security } = creation.agent()
  const { access } = security
  const { HolePunching, holesAddress } = await import('@myelin/nat')
  await fabric.listen(holesAddress)
  return new HolePunching({
    ...holes,
    agent: fabric,
    clock,
    random,
    logger,
    guesses: configuration.nat.guessPorts,
    router: configuration.nat.askRouter ? defaultRouter : undefined,
    observes: ({ agent, transport }) =>
      transport === 'libp2p' || creation.agent().mesh?.member(agent) !== undefined,
    hosts: () =>
      Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
    admits: (address) => access.guard.admitsAddress(address),
  })
}
