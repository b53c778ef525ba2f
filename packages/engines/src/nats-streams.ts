// Creates what this package needs in NATS: one stream for all parcels, with a subject and a
// consumer for each recipient, and one stream for the newest record of each agent. It creates them
// wherever they are missing, since a server may come back without its store.

import type { AgentId } from '@myelin/identity'
import type { JetStreamManager } from '@nats-io/jetstream'
import * as limits from './limits.ts'

export const mailStream = 'MYELIN_MAIL'
export const recordStream = 'MYELIN_RECORDS'
const nanosPerMs = 1_000_000

/** The error codes of nats-server, from its file `server/errors.json`. */
const streamMissing = 10059
const consumerExists = 10148
/**
 * The limits that a message can exceed: those of the account or server, of one message, and of the
 * stream.
 */
const full: readonly unknown[] = [10002, 10023, 10028, 10047, 10054, 10077]

type Stream = Parameters<JetStreamManager['streams']['add']>[0]

/** Whether the server has no room for a message. The text of the error names the limit. */
export function isFull(error: unknown): boolean {
  return full.includes(codeOf(error))
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined
}

/**
 * The operator of the server may have set other limits for an existing stream; they stay.
 * Returns when the stream of mail was made.
 */
export async function makeStreams(manager: JetStreamManager, replicas: number): Promise<string> {
  const common = { storage: 'file', num_replicas: replicas } as const
  const mail: Stream = {
    ...common,
    name: mailStream,
    subjects: ['myelin.mail.*'],
    retention: 'workqueue',
    discard: 'new',
    discard_new_per_subject: true,
    max_msgs_per_subject: limits.engineParcelsMax,
    max_age: limits.engineMailMs * nanosPerMs,
    duplicate_window: limits.engineRepeatMs * nanosPerMs,
  }
  const records: Stream = {
    ...common,
    name: recordStream,
    subjects: ['myelin.record.*'],
    max_msgs_per_subject: 1,
    max_age: limits.engineMailMs * nanosPerMs,
  }
  const make = (stream: Stream) =>
    manager.streams.info(stream.name).catch((error) => {
      if (codeOf(error) !== streamMissing) throw error
      // Of two agents that make it at once, the server may refuse one.
      return manager.streams
        .add(stream)
        .catch((refusal) => manager.streams.info(stream.name).catch(() => Promise.reject(refusal)))
    })
  const { created } = await make(mail)
  await make(records)
  return created
}

/**
 * An existing consumer keeps settings that others have made, except those that this package needs.
 */
export async function makeConsumer(manager: JetStreamManager, agent: AgentId): Promise<void> {
  const settings = {
    filter_subject: `myelin.mail.${agent}`,
    ack_policy: 'explicit',
    ack_wait: limits.engineTakeMs * nanosPerMs,
  } as const
  try {
    await manager.consumers.add(mailStream, { durable_name: agent, ...settings })
  } catch (error) {
    // From version 2.10 on, the server reports this for an existing consumer with any other
    // setting.
    if (codeOf(error) !== consumerExists) throw error
    await manager.consumers.update(mailStream, agent, settings)
  }
}
