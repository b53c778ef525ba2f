// Five agents of one mesh on loopback, and their authority. Ann visits, eva takes visits, and the others carry routes.

import { type Logger, silentLogger } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { issuingAuthority, noonClock } from '../../authority/test/issuing-authority.ts'
import { credentials } from '../src/feature/index.ts'

const names = ['ann', 'ben', 'cem', 'dia', 'eva'] as const
type Name = (typeof names)[number]

/** What the certificates of ann and eva grant. */
export const can = ['forward-propagation', 'weight-sync', 'real-time'] as const
export const some = Uint8Array.of(1, 2, 3)

export async function visitScene(changes: { readonly [One in Name]?: CreateAgentOptions } = {}) {
  await using opening = new AsyncDisposableStack()
  const clock = noonClock(systemClock)
  const served = opening.use(await issuingAuthority({ clock }))
  /** What eva logs, at every level. */
  const logged: { readonly event: string; readonly fields: object }[] = []
  const logger: Logger = {
    log: (_level, event, fields = {}) => void logged.push({ event, fields }),
    child: () => logger,
  }
  const stores = { ann: memoryStore(), eva: memoryStore() }
  const own: typeof changes = {
    ann: { store: stores.ann },
    eva: {
      ...{ logger, store: stores.eva },
      credentials: { accept: ['forward-propagation', 'weight-sync', 'backpropagation'] },
    },
  }
  const all: NodeAgent[] = []
  for (const name of names) {
    const options = { ...own[name], ...changes[name] }
    const agent = await createAgent({
      ...{ name, clock, logger: silentLogger, listen: ['/ip4/127.0.0.1/tcp/0'] },
      ...{ mesh: { isOn: true }, discovery: { use: ['static'] }, nat: { punchHoles: false } },
      ...options,
    })
    opening.defer(() => agent.close({ drainMs: 0 }))
    agent.types.register(bytesType('predict', 0x01))
    agent.types.register(bytesType('upload', 0x08))
    agent.types.register(bytesType('tune', 0x02))
    all.push(agent)
  }
  const [ann, ben, cem, , eva] = all as [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
  for (const agent of all)
    for (const { id, name } of all.filter((other) => other !== agent))
      await agent.trust.add({ agent: id, name, roles: ['member'], source: 'manual', addedMs: 0 })
  for (const agent of all.slice(1)) agent.mesh?.join(ann.addresses)
  await eventually(() => all.every(({ mesh }) => mesh?.members().length === 4), { what: 'a mesh' })
  for (const agent of [ann, eva])
    await agent.security.certificates.enrol(await served.token(agent.name, can))
  await eva.network.credentials.fetch()
  eva.handle('predict', ({ from }) => Buffer.from(`${eva.network.credentials.shownBy(from)}`))
  const { parts } = await ann.features.open(credentials)
  const opened = opening.move()
  const close = () => opened.disposeAsync()
  return { ann, ben, cem, eva, clock, served, logged, stores, parts, [Symbol.asyncDispose]: close }
}

function bytesType(name: string, capabilities: number) {
  const decode = (value: Uint8Array) => ({ ok: true, value }) as const
  return { name, capabilities, decode, encode: (bytes: Uint8Array) => bytes }
}
