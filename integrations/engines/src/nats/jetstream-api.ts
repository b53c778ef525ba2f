// The subjects of the JetStream API (NATS ADR-1). All requests of mail, clusters and jobs take theirs
// from here. Pure.

const prefix = '$JS.API'

type StreamOperation = 'CREATE' | 'INFO' | 'UPDATE' | 'PURGE' | 'MSG.GET' | 'MSG.DELETE'
type ConsumerOperation = 'CREATE' | 'DURABLE.CREATE' | 'INFO' | 'LIST' | 'DELETE' | 'MSG.NEXT'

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
