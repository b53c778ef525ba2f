// Chooses the engine by the scheme of its address.

import { EngineError } from './errors.ts'
import type { MailEngine } from './mail-engine.ts'
import { type NatsOptions, nats } from './nats.ts'
import { redis } from './redis.ts'

const engines: Readonly<Record<string, (options: NatsOptions) => Promise<MailEngine>>> = {
  'nats:': nats,
  'tls:': nats,
  'redis:': redis,
  'rediss:': redis,
}

/**
 * Connects to the engine at an address: `nats://` and `tls://` for NATS, `redis://` and `rediss://`
 * for Redis. Throws `ENGINE_OPTION` for another scheme, and whatever connecting to that engine
 * throws.
 */
export async function openEngine(options: NatsOptions): Promise<MailEngine> {
  const scheme = /^[a-z][a-z\d+.-]*:/i.exec(options.url)?.[0].toLowerCase() ?? ''
  const open = Object.hasOwn(engines, scheme) ? engines[scheme] : undefined
  if (open !== undefined) return await open(options)
  const message = `no engine has an address with "${scheme}"; write nats://, tls://, redis:// or rediss:// with host and port`
  throw new EngineError('ENGINE_OPTION', message, { kind: 'usage' })
}
