// Serves the agent's metrics over HTTP, if the settings name a port.

import { hostname } from 'node:os'
import type { NodeAgent } from '@myelin/agent'
import { describeError, type Logger } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { type MetricsServer, serveMetrics } from '@myelin/gateway'

/** Returns undefined if the settings ask for no service. Throws `NODE_CONFIGURATION` if the port cannot be used. */
export async function openMetrics(
  agent: Pick<NodeAgent, 'metrics' | 'configuration' | 'health'>,
  logger: Logger,
): Promise<MetricsServer | undefined> {
  const { metrics, configuration } = agent
  const renew = () => agent.health()
  const { host, port, allow } = configuration.metrics
  // A web page cannot use the name of this machine, because only the local network assigns it.
  const names = [hostname(), ...configuration.metrics.names]
  if (port === 0) return undefined
  try {
    const served = await serveMetrics({
      metrics,
      renew,
      health: renew,
      host,
      port,
      names,
      allow,
      trustedProxies: configuration.access.trustedProxies,
      logger,
    })
    const isLocal = host.startsWith('127.') || host === '::1'
    logger.log(isLocal ? 'info' : 'warn', 'metrics-served', { url: served.url, isLocal })
    return served
  } catch (cause) {
    const message = `cannot serve metrics on ${host} port ${port} (${describeError(cause)}); choose another metrics.port`
    throw new NodeError('NODE_CONFIGURATION', message, { cause, kind: 'usage' })
  }
}
