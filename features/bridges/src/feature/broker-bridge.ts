// What `myelin bridge mqtt` and `myelin bridge nats` have in common.

import type { OptionSpecs, ServiceContext } from '@myelin/command'
import { usageError } from '@myelin/command'
import { placeOf } from '../broker-address.ts'
import type { BrokerOptions } from '../broker-link.ts'
import type { Bus } from '../bus.ts'
import { type BridgeHost, bridgeOptions } from './bridge-command.ts'
import { runningBridges } from './running-bridges.ts'

export const brokerOptions = {
  user: { kind: 'text', value: 'NAME', describes: 'User name for the broker.' },
  prefix: {
    kind: 'text',
    value: 'WORD',
    describes: 'First part of all addresses at the broker (default myelin).',
  },
  topic: {
    kind: 'text',
    value: 'TOPIC',
    repeats: true,
    describes: 'Topic of peers that is passed on to the broker, such as news/*.',
  },
  ...bridgeOptions,
} as const satisfies OptionSpecs

type Context = ServiceContext<BridgeHost> & {
  readonly options: {
    readonly user: string | undefined
    readonly prefix: string | undefined
    readonly topic: readonly string[]
    readonly type: readonly string[]
  }
}

interface Broker {
  readonly url: string
  /** The schemes that the address may have. */
  readonly schemes: readonly string[]
  connect(options: BrokerOptions & { readonly clientId: string }): Promise<Bus>
}

/** The password comes from the environment, where other users cannot read it. */
export const passwordVariable = 'BROKER_PASSWORD'

export async function runBrokerBridge(context: Context, { url, schemes, connect }: Broker) {
  const { options, environment, output } = context
  const parsed = placeOf(url)
  if (parsed === undefined || !schemes.includes(parsed.scheme))
    throw usageError(
      `${JSON.stringify(url.replace(/(^|\/\/)(?![a-z]+:\/\/).*@/s, '$1').slice(0, 80))} is not the address of a broker; write ${schemes[0]}://HOST:PORT`,
    )
  await context.host.runService(context, async (agent) => {
    const { bridgeBus } = await import('../bus-bridge.ts')
    const logger = await context.host.warningLogger(output)
    const { crossingOf } = await import('./bridge-agent.ts')
    const crossing = crossingOf(agent, options.type)
    const { prefix = 'myelin', topic: topics } = options
    const bus = await connect({
      url,
      // A session holds subscriptions, so another prefix needs another one.
      clientId: `${prefix}-${agent.id}`,
      user: options.user,
      password: environment[passwordVariable],
      logger,
    })
    const bridge = await bridgeBus({ bus, crossing, logger, prefix, topics })
    runningBridges.set(agent.id, bridge)
    const place = {
      event: 'bridge',
      url: `${parsed.scheme}://${parsed.hosts}`,
      prefix,
    }
    output.record(place, () => `bridge to ${place.url}, below ${place.prefix}`)
    return bridge
  })
}
