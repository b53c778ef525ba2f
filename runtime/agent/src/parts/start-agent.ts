// What an agent does once it is composed: it listens, joins its networks and looks for its peers.

import { tunnelAddress } from '@myelin/transport'
import { topicRecords } from '../core.ts'
import type { Introductions } from '../discovery/introductions.ts'
import { waysOf } from '../discovery/methods.ts'
import { listenOverLibp2p } from '../libp2p/agent-libp2p.ts'
import { mailFileOf } from '../mailbox/agent-mail-store.ts'
import { openAgentRelay } from '../relay/agent-relay.ts'
import { learnAddress, rememberPeers } from './agent-peers.ts'
import type { Belongings, Creation } from './belongings.ts'
import { listenAddresses } from './camouflage.ts'
import type { NodeAgent } from './node-agent.ts'
import { listenOnAll } from './own-listeners.ts'
import { returnToPeers } from './peer-return.ts'
import { tellServices } from './services.ts'
import { TcpFallback, usesBbr } from './tcp-fallback.ts'
import { tellLinks } from './topology.ts'

export interface StartParts {
  readonly creation: Creation
  readonly belongings: Belongings
  readonly introductions: Introductions
  /** The same agent, as its user sees it. */
  readonly named: NodeAgent
}

export async function startAgent(parts: StartParts): Promise<void> {
  const { creation, belongings, introductions, named } = parts
  const { configuration, options, clock, random, logger } = creation
  const { home, memory, mailKeys, mailStore, publicRecord } = belongings
  const agent = creation.agent()
  const state = { configuration, home, mailKeys, mailStore, clock, random, logger }
  await publicRecord.settled()
  for (const peer of memory.list()) agent.fabric.learn(peer)
  rememberPeers(agent, logger)
  const hasHome = (configuration.home ?? options.store) !== undefined
  if (hasHome) await agent[topicRecords].open(home.store)
  const isStoreLasting = (options.mailStore ?? mailFileOf(configuration)) !== undefined
  const { promise: started, resolve: setStarted } = Promise.withResolvers<true>()
  agent.network.relay = agent.use(
    await openAgentRelay({ agent, isStoreLasting, started, ...state }),
  )
  tellServices(agent)
  options.prepare?.(named)
  if (configuration.quic.fallBackToTcp)
    agent.use(new TcpFallback({ agent: agent.fabric, clock, logger, isTcpFaster: usesBbr }))
  const addresses = listenAddresses(configuration)
  const { keepsPorts: movesNamedPorts } = configuration
  if (movesNamedPorts || (hasHome && addresses.some((one) => /p\/0(?:\/|$)/.test(one)))) {
    const { listenOnKeptPorts } = await import('./kept-ports.ts')
    agent.portHealth = await listenOnKeptPorts({
      addresses,
      logger,
      agent,
      movesNamedPorts,
      store: home.store,
    })
  } else await listenOnAll({ addresses, listen: (address) => agent.listen(address) })
  const { isolated } = agent.features
  if (isolated !== undefined) await agent.listen(isolated.address)
  if (agent.network.libp2p !== undefined)
    await listenOverLibp2p(agent, agent.network.libp2p, logger)
  for (const address of configuration.nnp.listen) await agent.network.nnp.listen(address)
  for (const peer of configuration.peers) learnAddress(agent.fabric, peer)
  if (configuration.mesh.isOn) {
    await agent.listen(tunnelAddress(agent.id))
    tellLinks(named, agent.fabric.audience)
  }
  await agent.features.start()
  agent.use(agent.network.discovery)
  await agent.network.discovery.start(introductions)
  const others = options.discoveries ?? []
  for (const way of waysOf({ ...state, agent, others })) await agent.network.discovery.start(way)
  setStarted(true)
  agent.use(returnToPeers(named, { agent, clock, random }))
  const { mailbox } = agent.fabric
  if (mailbox.stats.outbox.length === 0) return
  const resuming = clock.setTimer(mailResumeMs, () => mailbox.pathsChanged())
  agent.use({ [Symbol.dispose]: () => resuming.cancel() })
}

/** Mail of an earlier run leaves after this time, so that a command that only reads the home sends none. */
const mailResumeMs = 1000
