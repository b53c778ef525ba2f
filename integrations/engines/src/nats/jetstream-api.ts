// The JetStream API (NATS ADR-1): the subjects of all requests of mail, clusters and jobs, and the
// format in which it returns a stored message. Pure.

const prefix = '$JS.API'
/** The API takes durations in nanoseconds. */
export const nanosPerMs = 1_000_000

type StreamOperation = 'CREATE' | 'DELETE' | 'INFO' | 'UPDATE' | 'PURGE' | 'MSG.GET' | 'MSG.DELETE'
type ConsumerOperation = 'CREATE' | 'DURABLE.CREATE' | 'INFO' | 'LIST' | 'DELETE' | 'MSG.NEXT'

/** The answer to `MSG.GET`. Data and headers are in base64. */
export interface MessageAnswer {
  readonly message: { subject: string; seq: number; time: string; data?: string; hdrs?: string }
}

/** A message as a stream stores it. */
export interface StreamMessage {
  readonly subject: string
  readonly revision: number
  readonly body: Buffer
  readonly timeMs: number
  header(name: string): string | undefined
}

/** Asks for the limits and the usage of the account. */
export const accountInfoSubject: string = `${prefix}.INFO`

/** The subject of a request about a stream. */
export function streamSubject(operation: StreamOperation, stream: string): string {
  return `${prefix}.STREAM.${operation}.${stream}`
}

/** Whether a request only asks for the settings and the state of a stream. */
export function isStreamInfoSubject(subject: string): boolean {
  return subject.startsWith(`${prefix}.STREAM.INFO.`)
}

/**
 * The subject of a request about the consumers of a stream. `tokens` are the name of the consumer,
 * and for `CREATE` its filter. `LIST` has none, nor has `CREATE` if the server chooses the name.
 */
export function consumerSubject(
  operation: ConsumerOperation,
  stream: string,
  ...tokens: readonly string[]
): string {
  return [prefix, 'CONSUMER', operation, stream, ...tokens].join('.')
}

/** Decodes the answer to `MSG.GET`. */
export function decodeMessage({ message }: MessageAnswer): StreamMessage {
  const { subject, seq, time, data = '', hdrs = '' } = message
  let lines: readonly string[] | undefined
  const header = (name: string): string | undefined => {
    lines ??= Buffer.from(hdrs, 'base64').toString().split('\r\n')
    return lines
      .find((line) => line.startsWith(`${name}:`))
      ?.slice(name.length + 1)
      .trim()
  }
  const body = Buffer.from(data, 'base64')
  return { subject, revision: seq, body, timeMs: Date.parse(time), header }
}

/** Reads $JS.ACK[.domain.account].stream.consumer.deliveries.sequence.number.time.pending. */
export function deliveryOf(
  reply: string,
): Readonly<Record<'deliveries' | 'sequence' | 'timeMs' | 'pending', number>> {
  const tokens = reply.split('.')
  const [deliveries, sequence, , nanos = '', pending] = tokens.slice(tokens.length === 9 ? 4 : 6)
  return {
    deliveries: Number(deliveries),
    sequence: Number(sequence),
    timeMs: Number(nanos.slice(0, -6)),
    pending: Number(pending),
  }
}
