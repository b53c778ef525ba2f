/**
 * Secure sessions between two agents: a hybrid post-quantum handshake, encrypted records, and
 * messages, requests and streams with flow control.
 *
 * ```ts
 * import { systemClock, systemRandom } from '@myelin/base/system'
 * import { AgentKeys, createPeerRecord } from '@myelin/identity'
 * import { acceptSession, dialSession, sessionEnvironment, type SessionHandlers } from '@myelin/session'
 * import { memory } from '@myelin/transport'
 *
 * const environmentOf = (keys: AgentKeys) =>
 *   sessionEnvironment({
 *     clock: systemClock,
 *     random: systemRandom,
 *     keys,
 *     record: () =>
 *       createPeerRecord(keys, { sequence: 1, nowMs: systemClock.wallMs(), staticKey: keys.staticKey.publicKey }),
 *     authorize: () => ({ isAdmitted: true, roles: [] }),
 *   })
 * const handlers: SessionHandlers = {
 *   message: (message) => {
 *     message.reply(message.payload)
 *     message.release()
 *   },
 *   stream: (stream) => stream.stop(),
 *   closed: () => {},
 * }
 * const [alice, bob] = [AgentKeys.generate(systemRandom), AgentKeys.generate(systemRandom)]
 * const transport = memory()
 * await transport.listen('/memory/bob', (stream) => void acceptSession(stream, environmentOf(bob), { handlers }))
 * const stream = await transport.dial('/memory/bob')
 * await using session = await dialSession(stream, environmentOf(alice), { handlers, expected: bob.agent })
 * const reply = await session.request('echo', new Uint8Array([1, 2, 3]))
 * console.log(session.pattern, ...reply.payload) // prints: XXhfs 1 2 3
 * ```
 */

export { type DatagramFault, DatagramOpener, DatagramSealer } from './datagrams/datagram.ts'
export { DatagramBatch, readDatagramMessages } from './datagrams/datagram-messages.ts'
export { closeCodes, refusal, SessionError, type SessionErrorCode } from './errors.ts'
export { acceptSession, dialSession, refuseStream } from './establish.ts'
export { type Credentials, credentialsOf, decodeCredentials } from './handshake/credentials.ts'
export type { EarlyMessage } from './handshake/early-data.ts'
export {
  type AwaitingAccept,
  type AwaitingFinish,
  type AwaitingHello,
  awaitHandshake,
  beginHandshake,
  type InitiatorContext,
  resumeHandshake,
} from './handshake/handshake.ts'
export {
  decodeAccept,
  decodeFinish,
  decodeHello,
  encodeAccept,
  encodeFinish,
  encodeHello,
} from './handshake/handshake-payload.ts'
export type { Established, HandshakeContext, HandshakeStep } from './handshake/handshake-steps.ts'
export { NewestRecords, type RecordMark } from './handshake/newest-records.ts'
export { NonceCache } from './handshake/nonce-cache.ts'
export type { OwnBinding } from './handshake/proof-parts.ts'
export type { AwaitingConfirmation } from './handshake/resumed-handshake.ts'
export { Resumptions, type Ticket } from './handshake/resumptions.ts'
export { AnswerReader } from './messages/answer-reader.ts'
export { Bandwidth } from './messages/bandwidth.ts'
export { IncomingMessage } from './messages/incoming.ts'
export { type Priority, priorities } from './messages/outbox.ts'
export { RequestFailure } from './messages/request-failure.ts'
export type { RequestOptions } from './messages/requests.ts'
export type { ServedRequest } from './messages/served.ts'
export {
  type Abilities,
  defaultAbilities,
  handshakePatterns,
  needsScheme,
  type PlainSuite,
  protocolVersions,
  type RecordScheme,
  type SuiteName,
  suiteCiphers,
} from './negotiation.ts'
export { checkBinding, signBinding } from './post-quantum/binding.ts'
export { RecordBuffers } from './records/record-buffers.ts'
export { Releases } from './releases.ts'
export type { Redial } from './roaming/mover.ts'
export type { Session, SessionStats } from './session.ts'
export {
  type Admission,
  type Candidate,
  type DialSessionOptions,
  type EarlyOffer,
  type SessionEnvironment,
  type SessionHandlers,
  sessionEnvironment,
} from './session-options.ts'
export { relayedStream } from './streams/relayed-stream.ts'
export type { SessionStream } from './streams/session-stream.ts'
export { bytesOfChunk } from './streams/stream-chunk.ts'
export { readableOf, writableOf } from './streams/web-streams.ts'
