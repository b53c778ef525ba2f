import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NatsLink } from '@myelin/engines/brokers'
import { NatsStreams } from '../src/brokers/nats-streams.ts'

/** A server that refuses to make a stream. With `hasRival`, another agent has just made it. */
function refusing(hasRival: boolean): NatsStreams {
  const made = new Set<string>()
  const call = async ({ subject }: { subject: string }) => {
    const [verb, name = ''] = subject.split('.').slice(-2)
    if (verb === 'INFO')
      return made.has(name) ? { config: { storage: 'file', num_replicas: 1 } } : undefined
    if (hasRival) made.add(name)
    throw new Error('subjects overlap with an existing stream')
  }
  return new NatsStreams({ call, replicas: 1 } as unknown as NatsLink, 'space')
}

test('streams that another agent makes in the same moment are used', async () => {
  await assert.doesNotReject(refusing(true).make())
  await assert.rejects(refusing(false).make(), /subjects overlap/)
})
