// A link to Redis for tests, and the few things that they do with it.

import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import { eventually } from '@myelin/testkit'

export async function linkTo(url: string): Promise<RedisLink> {
  const parts = { clock: systemClock, logger: silentLogger, reset: () => {} }
  return new RedisLink(await readBrokerAddress(url), parts)
}

export function keyOf(link: RedisLink, name: string): string {
  return `${link.keyPrefix('myelin')}:jobs:${name}`
}

/** Adds one to each key in one script, and waits for the confirmation. */
export async function increment(link: RedisLink, ...names: string[]): Promise<void> {
  const script = `for _, key in ipairs(ARGV) do redis.call('INCR', key) end`
  const keys = names.map((name) => keyOf(link, name))
  await link.confirmed(() => link.evaluate(script, keys))
}

export async function incrementSoon(link: RedisLink, ...names: string[]): Promise<void> {
  await eventually(async () => (await increment(link, ...names).catch(() => false)) ?? true)
}

export function warningsOf(link: RedisLink): string {
  return link.warnings.map(({ says }) => says).join('\n')
}
