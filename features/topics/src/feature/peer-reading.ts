// Both sides of the request by which a reader fetches a page from a publisher.

import { type Fabric, Refusal } from '@myelin/fabric'
import type { FeatureHost } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { topicError } from '../errors.ts'
import type { LogReader } from '../log.ts'
import { decodeAnswer, decodeQuestion, encodeAnswer, encodeQuestion } from '../page-codec.ts'
import { filterPage, fitPage } from '../page-filter.ts'
import { readType } from './names.ts'

/** A reader gets what it could have got as a subscriber. */
export function serveReaders(
  { fabric, handle }: FeatureHost,
  logOf: (topic: string) => LogReader | 'unknown' | 'in-broker',
): void {
  handle<Uint8Array>(readType, async ({ from, payload, signal }) => {
    const question = decodeQuestion(payload)
    if (!question.ok) throw new Refusal(question.fault)
    const { topic, start, mayWait } = question.value
    const log = logOf(topic)
    if (typeof log === 'string') return encodeAnswer(log)
    const page = await log.read(start, mayWait, signal).catch((error: unknown) => {
      if (Object(error).code !== 'TOPIC_UNKNOWN') throw new Refusal('the topic cannot be read now')
    })
    if (page === undefined) return encodeAnswer('unknown')
    const permits = (_from: AgentId, subject: { type: string; about: string }) => {
      const isIncluded = fabric.audience.includes(from, subject)
      if (isIncluded === undefined) throw new Refusal('the session has ended')
      return isIncluded
    }
    const bytesMax = fabric.internals.works.connections.links.any(from)?.session.peerMessageBytesMax
    return encodeAnswer(fitPage(filterPage(page, { topic, permits }), bytesMax))
  })
}

export function peerLog({ fabric }: FeatureHost, publisher: AgentId, topic: string): LogReader {
  const unknown = (why: string) => topicError('TOPIC_UNKNOWN', `${publisher} ${why}`)
  const read: LogReader['read'] = async (start, mayWait, signal) => {
    const question = encodeQuestion({ topic, start, mayWait })
    const { payload } = await fabric
      .request(publisher, readType, question, { signal })
      .catch((error: unknown) => {
        if (!/^FABRIC_(NO_HANDLER|TYPE_UNKNOWN)$/.test(Object(error).code)) throw error
        throw unknown('retains no topics')
      })
    const answer = decodeAnswer(payload, publisher)
    if (!answer.ok) throw new Error(`the answer of the publisher is invalid: ${answer.fault}`)
    if (answer.value === 'unknown')
      throw unknown(`does not retain "${topic}"; let it call topics.retain first`)
    if (answer.value === 'in-broker')
      throw unknown(`keeps "${topic}" in a broker; set topics.broker and topics.keyFile here too`)
    return answer.value
  }
  return { read }
}

/** Keeps a session with a publisher, and calls `wake` for each new one. */
export function keepPeer(fabric: Fabric, peer: AgentId, wake: () => void): Disposable {
  const kept = new DisposableStack()
  kept.use(
    fabric.watchPeers((event) => event.kind === 'connected' && event.peer.agent === peer && wake()),
  )
  try {
    kept.use(fabric.keep(peer))
  } catch {
    // It has no known address, so it has to call.
  }
  return kept
}

/** Leaves what this agent would have taken from each publisher in a session. */
export function permittedLog(
  host: FeatureHost,
  log: LogReader,
  wanted: { readonly topic: string; readonly from: AgentId | undefined },
): LogReader {
  const { fabric } = host
  const { links } = fabric.internals.works.connections
  const read: LogReader['read'] = async (...given) => {
    const page = await log.read(...given)
    const gates = new Map<AgentId, ReturnType<typeof host.judge.gateOf>>()
    const permits = (from: AgentId, { type, about }: { type: string; about: string }) => {
      if (from === fabric.id) return true
      if (!gates.has(from)) gates.set(from, links.any(from)?.gate ?? host.judge.gateOf(from))
      const gate = gates.get(from)
      // Its certificate can only be checked in a session, so the page is fetched again.
      if (gate === undefined && from === wanted.from && host.judge.awaitsSession(from))
        throw new Error(`${from} has no session in which to show its certificate`)
      return gate?.maySend(type, about) === true
    }
    return filterPage(page, { ...wanted, permits })
  }
  return { read }
}
