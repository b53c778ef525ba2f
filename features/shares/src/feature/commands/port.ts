// myelin port share and myelin port use: the two ends of a forwarded port.

import { redactAddresses } from '@myelin/base'
import { numberOption, printableReason, usageError } from '@myelin/command'
import type { PortTarget } from '../../port-service.ts'
import { define, keepRunning, lifetime } from './agent-calls.ts'
import {
  follow,
  keepSharing,
  offeredOf,
  peerOption,
  remoteOf,
  sharingOptions,
  store,
  storeOption,
  warn,
} from './sharing.ts'

export const portShare = define({
  name: 'port share',
  isService: true,
  runsAgent: true,
  summary: 'Offer one TCP port to peers.',
  details: [
    'Peers reach it with "myelin port use". They get the whole API of the target, which takes them for a program of this machine.',
    lifetime,
  ],
  options: { to: peerOption, ...sharingOptions('port') },
  operands: {
    name: { describes: 'The name by which peers know it.' },
    target: { describes: 'A port of 127.0.0.1 or ::1, or HOST:PORT.' },
  },
  examples: ['myelin port share ollama 11434 --to bob'],
  run: (context) => {
    const { name, target } = context.operands
    const params = { ...offeredOf(name, context.options), ...targetOf(target) }
    return keepSharing(context, 'share-port', params)
  },
})

export const portUse = define({
  name: 'port use',
  isService: true,
  runsAgent: true,
  summary: 'Forward a port of 127.0.0.1 to one that a peer shares.',
  details: ['Every user of this machine can connect to it.', lifetime],
  options: {
    port: { kind: 'text', value: 'PORT', describes: 'The local port (default: a free one).' },
    store: storeOption,
  },
  operands: { share: { describes: 'PEER/NAME, as "myelin offers PEER" lists it.' } },
  examples: ['myelin port use alice/ollama --port 11434'],
  run: async (context) => {
    const { operands, options, output } = context
    const port = numberOption('port', options.port, { min: 0, max: 65_535 }) ?? 0
    // The address of a private onion service contains a key.
    const shown = redactAddresses(operands.share)
    let params = { ...remoteOf(operands.share), port }
    if (options.store)
      return await store(context, 'share-forward', params, ({ peers }) => `to ${shown} (${peers})`)
    await keepRunning(context, async (agent) => {
      for await (const event of await follow(agent, 'share-forward', params, context)) {
        if (event.event === 'stored') continue
        if (event.event === 'listening') {
          params = { ...params, peer: event.peer, port: event.port }
          warn(output, event.warnings ?? [])
        }
        output.record(event, () =>
          event.event === 'listening'
            ? `listening on 127.0.0.1:${event.port} for ${shown}`
            : `cannot forward: ${printableReason(event.text)}`,
        )
      }
    })
    return 0
  },
})

function targetOf(written: string): PortTarget {
  const [, v6, name, digits] = /^(?:(?:\[([\da-f:.]+)\]|([\w.-]+)):)?(\d+)$/i.exec(written) ?? []
  const port = Number(digits)
  if (!(port >= 1 && port <= 65_535))
    throw usageError('TARGET must be a port from 1 to 65535, or HOST:PORT')
  const host = v6 ?? name
  return host === undefined ? { host: '127.0.0.1', port, isAnyLoopback: true } : { host, port }
}
