// The streams of mail in NATS: one for all parcels, with a subject for each recipient, and one for
// the newest record and certificate of each agent.

import type { AgentId } from '@myelin/identity'
import * as limits from '../limits.ts'
import { nanosPerMs, streamSubject } from './jetstream-api.ts'
import type { NatsLink } from './link.ts'

export const mailStream = 'MYELIN_MAIL'
export const recordStream = 'MYELIN_RECORDS'

export function recordSubject(agent: AgentId): string {
  return `myelin.record.${agent}`
}

/** It has no further dot, so that the stream of every version takes it. */
export function certificateSubject(agent: AgentId): string {
  return `${recordSubject(agent)}-certificate`
}

/** Creates those that are missing, and returns when the stream of mail was made. */
export async function makeStreams(link: NatsLink): Promise<string> {
  const { created, config } = await link.ensureStream({
    name: mailStream,
    subjects: ['myelin.mail.*'],
    retention: 'workqueue',
    discard: 'new',
    discard_new_per_subject: true,
    max_msgs_per_subject: limits.engineParcelsMax,
    max_age: 0,
    duplicate_window: limits.engineRepeatMs * nanosPerMs,
  })
  // A stream that 0.4.0 has created deletes mail with the records. Not every user may change that.
  if (config.max_age === limits.engineRecordMs * nanosPerMs) {
    const body = { ...config, max_age: 0 }
    await link.call({ subject: streamSubject('UPDATE', mailStream), body }).catch(() => {})
  }
  await link.ensureStream({
    name: recordStream,
    subjects: ['myelin.record.*'],
    max_msgs_per_subject: 1,
    max_age: limits.engineRecordMs * nanosPerMs,
  })
  return created
}
