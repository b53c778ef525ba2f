// Keeps mail in NATS JetStream. One stream holds all parcels, with the subject
// `myelin.mail.<agent>` for each recipient. The stream is a work queue, so a parcel is gone once
// its recipient has acknowledged it.
//
// The server acknowledges a parcel when it has written it. Only with `sync_interval: always` in the
// server's `jetstream` block (2.10 and later) is the parcel on the disk by then; without it, a
// power failure can take the last two minutes.

import type { Clock, Logger } from '@myelin/base'
import { EngineError, loadClient } from './errors.ts'
import { readBrokerAddress } from './key-values/store-address.ts'
import type { MailEngine } from './mail-engine.ts'
import { NatsEngine } from './nats/engine.ts'

/** Options of `nats` and `openEngine`. */
export interface NatsOptions {
  /**
   * The address of the server: `nats://host:4222`, or `tls://…`, which never speaks to a server
   * without TLS. It can list several servers, and name files such as `?creds-file=FILE`.
   */
  readonly url: string
  /** The user name, if the server asks for one. */
  readonly user?: string | undefined
  /** The password of `user`. */
  readonly password?: string | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** How many servers of a cluster keep each parcel; 3 by default. */
  readonly replicas?: number | undefined
}

/**
 * Connects to NATS, and creates the streams that are missing. Throws `ENGINE_PACKAGE`,
 * `ENGINE_OPTION` or `ENGINE_UNREACHABLE`.
 */
export async function nats(options: NatsOptions): Promise<MailEngine> {
  const client = await loadClient('nats')
  const url = options.url.includes('://') ? options.url : `nats://${options.url}`
  const address = await readBrokerAddress(url)
  const { user, password, replicas = address.replicas } = options
  const engine = new NatsEngine(
    client,
    { ...address, login: { user, password }, replicas },
    { ...options, url },
  )
  try {
    await engine.open()
    return engine
  } catch (cause) {
    await engine[Symbol.asyncDispose]()
    // An operator can mend each of these causes while the agent runs.
    const message = `${(cause as Error).message}; check relay.engine`
    throw new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
  }
}
