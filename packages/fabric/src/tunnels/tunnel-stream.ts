// One end of a tunnel, as the byte stream of a session that runs within other sessions.

import { type Clock, emptyBytes, MyelinError } from '@myelin/base'
import { isStreamReset, tunnelTransportName } from '@myelin/connections'
import type { SessionStream } from '@myelin/session'
import {
  type ByteStream,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  type MessageStreamNames,
  TransportError,
} from '@myelin/transport'
import type { TunnelReader } from './tunnel-head.ts'

const inOrder = 1_000
const broken = 1_006
const stillPauseMs = 4

/** What a tunnel needs of the stream below it. */
export type TunnelBase = Pick<
  SessionStream,
  'closed' | 'drained' | 'finish' | 'queuedBytes' | 'reset' | 'stop'
> & { write(bytes: Uint8Array): boolean }

export function tunnelStream(
  stream: TunnelBase,
  reader: Pick<TunnelReader, 'next'>,
  clock: Clock,
  names: MessageStreamNames & Pick<ByteStream, 'isPadded' | 'via'>,
): ByteStream {
  const made = new MessageStream(names, (events) => socketOf(stream, reader, clock, events))
  // The other routes through agents are anonymous, and carry cells of one length.
  return Object.assign(made, {
    isPadded: names.isPadded ?? names.transport !== tunnelTransportName,
    via: names.via,
  })
}

/** A message socket sends an empty message to end one direction; here that ends the stream. */
function socketOf(
  stream: TunnelBase,
  reader: Pick<TunnelReader, 'next'>,
  clock: Clock,
  events: MessageEvents,
): MessageSocket {
  const fail = (cause: unknown) => events.closed(broken, brokenError(cause))
  // The reader reports a reset, after the bytes that came before it.
  const closed = stream.closed().catch((cause: unknown) => {
    if (!isStreamReset(cause)) throw cause
  })
  let isPaused = true
  let isReading = false
  let watchedBytes = -1
  const read = async () => {
    if (isReading) return
    isReading = true
    try {
      while (!isPaused) {
        const bytes = await reader.next()
        events.message(bytes ?? emptyBytes)
        if (bytes !== undefined) continue
        await closed
        events.closed(inOrder)
        return
      }
      isReading = false
    } catch (cause) {
      fail(cause)
    }
  }
  // This also works while the program does not read.
  closed.catch(fail)
  return {
    get bufferedAmount() {
      return stream.queuedBytes
    },
    send: (bytes) => {
      try {
        if (bytes.length === 0) stream.finish()
        else stream.write(bytes)
      } catch (cause) {
        // The session below is ending. Writers get the same error as for any other end.
        clock.setTimer(0, () => fail(cause))
      }
    },
    // The stream's high-water mark may be above the caller's, so this checks until there is room:
    // in each turn while the queue moves, and otherwise after a pause.
    watchBuffer: () => {
      const look = () => events.sent()
      const pauseMs = stream.queuedBytes === watchedBytes ? stillPauseMs : 0
      watchedBytes = stream.queuedBytes
      stream.drained().then(
        () => void clock.setTimer(pauseMs, look),
        () => {},
      )
    },
    pause: () => {
      isPaused = true
    },
    resume: () => {
      isPaused = false
      void read()
    },
    close: () => {},
    terminate: () => {
      stream.reset()
      stream.stop()
    },
    defer: (callback) => void clock.setTimer(0, callback),
  }
}

function brokenError(cause: unknown): TransportError {
  const reason = cause instanceof MyelinError ? cause.code : 'the connection was lost'
  const message = `the tunnel broke: ${reason}; dial again`
  return new TransportError('TRANSPORT_RESET', message, { cause, kind: 'recoverable' })
}
