// Prints a message or publication that has arrived: one line for people, one document with `--json`.

import { once } from 'node:events'
import { styleText } from 'node:util'
import { type Output, payloadLine, printable, type ShownPayload } from '@myelin/command'
import type { Publication, TopicGap } from '@myelin/fabric'

/** Maximum length of a message in a line for people, in characters. */
const lineLengthMax = 16_384

export interface HeardMessage {
  readonly from: string
  /** Empty if the sender has no name. */
  readonly name: string
  readonly type: string
  readonly kind: string
  readonly timestampMs: number
  readonly shown: ShownPayload
}

/**
 * Prints a message for `listen`: in a terminal as `up` does, and otherwise with time and agent id
 * for programs that read lines.
 */
export function printHeard(output: Output, message: HeardMessage): void {
  const { from, name, type, kind, timestampMs, shown } = message
  const timestamp = new Date(timestampMs).toISOString()
  const who = name === '' ? from : `${printable(name)} ${from}`
  const line = () =>
    output.isTerminal
      ? arrivalLine(message, output.isColoured)
      : `${timestamp} ${who} ${type}: ${textOf(shown)}`
  output.record({ from, name, type, kind, timestamp, ...shown }, line)
}

/** Prints a message for `up`: sender, type and text, in a form that stands out from the lines of the log. */
export function printArrival(output: Output, message: HeardMessage): void {
  const { from, name, type, kind, timestampMs, shown } = message
  const timestamp = new Date(timestampMs).toISOString()
  const document = { event: 'message', from, name, type, kind, timestamp, ...shown }
  output.record(document, () => arrivalLine(message, output.isColoured))
}

function arrivalLine({ from, name, type, shown }: HeardMessage, isColoured: boolean): string {
  const head = `${name === '' ? from : printable(name)} ${printable(type)}:`
  return `${isColoured ? styleText('bold', head, { validateStream: false }) : head} ${textOf(shown)}`
}

export function printPublication(
  output: Output,
  {
    topic,
    number,
    gap,
    ...message
  }: Omit<HeardMessage, 'kind'> & Pick<Publication, 'topic' | 'number' | 'gap'>,
): void {
  const { from, name, type, timestampMs, shown } = message
  const timestamp = new Date(timestampMs).toISOString()
  output.record({ topic, from, type, timestamp, number, gap, ...shown }, () => {
    const who = name === '' ? from : printable(name)
    const text = `${printable(topic)} ${who}: ${textOf(shown)}`
    return output.isTerminal ? text : `${timestamp} ${text}`
  })
}

/** Goes to the standard error, because programs expect only publications on the standard output. */
export function printGap(output: Output, { from, topic, count }: TopicGap): void {
  const where = `on ${printable(topic)} from ${from}`
  output.note(
    count === undefined
      ? `publications ${where} may be missing, because it has restarted`
      : `missed up to ${count} ${count === 1 ? 'publication' : 'publications'} ${where}`,
  )
}

function textOf(shown: ShownPayload): string {
  return printable(payloadLine(shown), lineLengthMax)
}

let room: Promise<unknown> | undefined

/** Resolves when the reader of the output has caught up. Until then the sender gets no credit. */
export async function roomOnStdout(): Promise<void> {
  if (!process.stdout.writableNeedDrain) return
  room ??= once(process.stdout, 'drain').finally(() => {
    room = undefined
  })
  await room
}
