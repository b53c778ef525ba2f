// Keeps mail in NATS JetStream. One stream holds all parcels, with the subject
// `myelin.mail.<agent>` for each recipient. The stream is a work queue, so a parcel is gone once
// its recipient has acknowledged it.
//
// The server acknowledges a parcel when it has written it. Only with `sync_interval: always` in the
// server's `jetstream` block (2.10 and later) is the parcel on the disk by then; without it, a
// power failure can take the last two minutes.

import { type Clock, describeError, type Logger, redactUrls } from '@myelin/base'
import type { NatsConnection } from '@nats-io/transport-node'
import { EngineError, loadClient } from './errors.ts'
import type { MailEngine } from './mail-engine.ts'
import { NatsEngine } from './nats-engine.ts'
import { silence, tlsOf } from './nats-options.ts'
import { makeStreams } from './nats-streams.ts'

/** Options of `nats` and `openEngine`. */
export interface NatsOptions {
  /**
   * The address of the server: `nats://host:4222`, or `tls://…`, which never speaks to a server
   * without TLS.
   */
  readonly url: string
  /** The user name, if the server asks for one. */
  readonly user?: string | undefined
  /** The password of `user`. */
  readonly password?: string | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** How many servers of a cluster keep each parcel; 1 by default. */
  readonly replicas?: number | undefined
}

/**
 * Connects to NATS, and creates the streams that are missing. Throws `ENGINE_PACKAGE` or
 * `ENGINE_UNREACHABLE`.
 */
export async function nats(options: NatsOptions): Promise<MailEngine> {
  const client = await loadClient(
    async () => ({
      ...(await import('@nats-io/transport-node')),
      ...(await import('@nats-io/jetstream')),
    }),
    'nats',
  )
  const { url, user, password, replicas = 1 } = options
  const terms = () => ({
    ...{ servers: url, ...tlsOf(url), ...silence },
    ...(user !== undefined && { user }),
    ...(password !== undefined && { pass: password }),
  })
  let connection: NatsConnection | undefined
  try {
    connection = await client.connect({
      ...terms(),
      maxReconnectAttempts: -1,
      reconnectTimeWait: 250,
      reconnectJitter: 250,
      ignoreAuthErrorAbort: true,
    })
    const manager = await client.jetstreamManager(connection)
    const makeAll = () => makeStreams(manager, replicas)
    const knock = async () => (await client.connect({ ...terms(), reconnect: false })).close()
    const parts = { ...options, makeAll, knock, storeId: await makeAll() }
    return new NatsEngine(connection, client.jetstream(connection), manager, parts)
  } catch (cause) {
    await connection?.close()
    const reason = redactUrls(describeError(cause))
    const message = `NATS cannot be used: ${reason}; check relay.engine and that the server runs with -js`
    throw new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
  }
}
