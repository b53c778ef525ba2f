// Creates the working parts of a session, for a new one or from the numbers of one that has rested.

import { tunnelTarget } from '@myelin/transport'
import { encodeFrame } from '@myelin/wire'
import type { Connection } from '../connection.ts'
import {
  dataWindowBytesMin,
  dataWindowBytesPadded,
  retainedWindowsMax,
  roundTripSpanMs,
} from '../limits.ts'
import type { MessageOwner } from '../messages/incoming.ts'
import { Receiver } from '../messages/receiver.ts'
import type { Transfer } from '../messages/request-progress.ts'
import { Requests } from '../messages/requests.ts'
import { Retention } from '../messages/retention.ts'
import { RoundTrips } from '../messages/round-trips.ts'
import { SendWindow } from '../messages/send-window.ts'
import { Sender } from '../messages/sender.ts'
import { ServedRequests } from '../messages/served.ts'
import { TypeNames } from '../messages/type-names.ts'
import { AdaptiveWindow } from '../messages/window.ts'
import { RecordOpener, RecordSealer } from '../records/record-cipher.ts'
import { RecordWriter } from '../records/record-writer.ts'
import type { TrafficSecrets } from '../records/traffic-secrets.ts'
import type { Session } from '../session.ts'
import type { SessionEnvironment, SessionHandlers } from '../session-options.ts'
import { firstSettings } from '../session-settings.ts'
import { type StreamSession, StreamTable } from '../streams/stream-table.ts'
import type { LifecycleParts } from './lifecycle.ts'
import { Lifecycle } from './lifecycle.ts'
import type { Outgoing } from './outgoing.ts'
import type { PathWatch } from './path-watch.ts'
import type { RestingNumbers } from './resting-numbers.ts'

/** The object that the application has. Handlers get it, and messages are answered through it. */
export interface SessionOwner extends Session, MessageOwner {
  /** Packs the working parts away if nothing is in flight. */
  rest(): void
  /** Called when the session has ended. */
  over(): void
}

/** What remains of the working parts while they are packed away. */
export interface Resting {
  /** The encoded `RestingNumbers`. */
  readonly numbers: string
  /** Set if either side has defined message types. */
  readonly types: TypeNames | undefined
}

export interface SessionParts {
  readonly environment: SessionEnvironment
  readonly connection: Connection
  readonly handlers: SessionHandlers
  readonly owner: SessionOwner
  readonly epochMs: number
}

export type RecordSecrets = Pick<TrafficSecrets, 'send' | 'receive'>
export type Waking = Pick<Resting, 'types'> & { readonly numbers: RestingNumbers }

/** What the parts need of the core that holds them. */
type CoreCallbacks = StreamSession &
  Transfer &
  LifecycleParts['session'] & {
    readonly path: Pick<PathWatch, 'start'>
    readonly outgoing: Pick<Outgoing, 'tell'>
  }

/** Creates what the reader, the router and the others share. Each of them names what it uses. */
export function assemble<Core extends CoreCallbacks>(
  session: Core,
  given: SessionParts,
  secrets: RecordSecrets,
  resting?: Waking,
) {
  const { environment, connection, handlers, owner, epochMs } = given
  const { clock, dataWindowBytes, messageBytesMax, bandwidth } = environment
  const { scheme, compression } = owner.agreement
  const suite = scheme ?? owner.agreement.suite
  const counts = resting?.numbers
  const opener = new RecordOpener(suite, secrets.receive, counts?.recordsOpened)
  const types = resting?.types ?? new TypeNames(environment.builtInTypes)
  const writer = new RecordWriter({
    stream: connection.stream,
    sealer: new RecordSealer(suite, secrets.send, counts?.recordsSealed),
    buffers: environment.buffers,
    clock,
    compression,
    compressionThresholdBytes: environment.compressionThresholdBytes,
    rekey: environment.rekey,
    recordBytes: environment.recordBytes,
    isJoined: (typeId) => types.isJoined(typeId),
  })
  const streams = new StreamTable(session, owner.isInitiator)
  // A tunnel leads through other sessions, which count its bytes.
  const isLimited = bandwidth !== undefined && !tunnelTarget(connection.stream.remoteAddress).ok
  const limited = isLimited ? { of: bandwidth, resume: () => session.pump() } : undefined
  const roundTrips = new RoundTrips(clock, roundTripSpanMs)
  const { isPadded } = connection.stream
  const windowBytesMin = Math.min(
    isPadded ? dataWindowBytesPadded : dataWindowBytesMin,
    dataWindowBytes,
  )
  const window = new AdaptiveWindow(roundTrips, windowBytesMin, dataWindowBytes)
  if (counts !== undefined) window.bytes = counts.windowBytes
  const announce = (limit: number): void => {
    session.control(encodeFrame.maxData(limit))
    session.path.start()
  }
  const drained = () => {
    served.drained()
    handlers.drain?.(owner)
  }
  const sendWindow = new SendWindow({
    writer,
    roundTrips,
    isPadded,
    dataBytes: (): number => sender.sentBytes,
    receivedBytes: (): number => connection.receivedBytes,
    marked: (): void => session.path.start(),
  })
  const sender = new Sender({ writer, streams, window: sendWindow }, drained, counts, limited)
  const served: ServedRequests = new ServedRequests({ clock, sender })
  return {
    served,
    session,
    environment,
    connection,
    handlers,
    owner,
    epochMs,
    opener,
    writer,
    types,
    streams,
    roundTrips,
    window,
    lifecycle: new Lifecycle({ environment, connection, writer, sender, streams, owner, session }),
    sender,
    receiver: new Receiver({
      window,
      firstCreditBytes: firstSettings(environment).dataMax,
      isPadded,
      heldBytesMax: dataWindowBytes,
      messageBytesMax,
      counts,
      announce,
    }),
    retention: new Retention(retainedWindowsMax * dataWindowBytes),
    requests: new Requests(
      clock,
      (note, id, value): void => session.outgoing.tell(note, id, value),
      session,
    ),
  }
}
