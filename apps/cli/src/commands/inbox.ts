// myelin inbox: shows mail that has arrived, also while no program was reading.

import {
  agentOptions,
  defineCommand,
  numberOption,
  type Output,
  payloadLine,
  printable,
  showPayload,
  usageError,
} from '@myelin/command'
import type { ControlMail } from '@myelin/node'
import { openAgentControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'
import type { AgentControl } from '../agent/command-calls.ts'

/**
 * Characters that are shown of a mail: few if it stays unread, more if it is acknowledged and thus
 * shown only once.
 */
const lineLengthMax = { seen: 200, read: 16_384 }
const waitMs = 10_000

export const inbox = defineCommand({
  name: 'inbox',
  summary: 'Show or read the mail of the agent, or wait for more.',
  details: [
    'Mail waits in the inbox until a handler or a reader has finished with it. Showing it changes nothing. Each mail has a number, its cursor; --after continues from there.',
    'If several commands use --read at the same time, each mail goes to one of them.',
  ],
  options: {
    watch: {
      kind: 'flag',
      describes: 'Wait for more mail and print it as it arrives, until you interrupt.',
    },
    read: {
      kind: 'flag',
      describes: 'Acknowledge the mail that is shown, so that its senders learn that it was read.',
    },
    ack: {
      kind: 'text',
      value: 'CURSOR',
      describes: 'Acknowledge only the mail with this number.',
    },
    all: { kind: 'flag', describes: 'Also show mail that was read, as long as it is stored.' },
    after: { kind: 'text', value: 'CURSOR', describes: 'Only mail with a higher number.' },
    limit: { kind: 'text', value: 'NUMBER', describes: 'Show at most this many (default 50).' },
    ...agentOptions,
  },
  examples: ['myelin inbox', 'myelin inbox --read --limit 1 --json', 'myelin inbox --watch --read'],
  run: async ({ options, environment, output, signal }) => {
    const cursorMax = 999_999_999_999
    const ack = numberOption('ack', options.ack, { min: 1, max: cursorMax })
    const after = numberOption('after', options.after, { min: 0, max: cursorMax }) ?? 0
    const limit = numberOption('limit', options.limit, { min: 1, max: 1000 }) ?? 50
    if (ack !== undefined && (options.watch || options.read))
      throw usageError(
        '--ack cannot be combined with --read or --watch; --read acknowledges all mail that it shows',
      )
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openAgentControl(settings)
    if (ack !== undefined) {
      const { isAcknowledged } = await control.call('inbox-ack', { cursor: ack }, signal)
      output.result({ cursor: ack, isAcknowledged }, () => [
        isAcknowledged
          ? `mail ${ack} is acknowledged`
          : `there is no unread mail ${ack}; list it with "myelin inbox"`,
      ])
      return isAcknowledged ? 0 : 1
    }
    // Two readers at the same time get different mail. If one is killed, its mail is given out again.
    const look = { limit, isUnread: !options.all, ...(options.read && { forMs: readerMs }) }
    if (options.watch) {
      await watch(control, { ...look, after, isRead: options.read, output, signal })
      return 0
    }
    const { mails, unread } = await control.call('inbox', { ...look, after }, signal)
    const shown = mails.map(describe)
    const lengthMax = lineLengthMax[options.read ? 'read' : 'seen']
    output.result({ mails: shown, unread }, function* () {
      if (output.isTerminal) yield* tableOf(shown, output, lengthMax)
      else for (const mail of shown) yield lineOf(mail, lengthMax)
      yield `${unread.messages} unread, ${unread.bytes} bytes`
    })
    if (options.read) await acknowledge(control, mails, signal)
    return 0
  },
})

const acknowledgedAtOnce = 16
/** How long a reader has to show and acknowledge the mail that it was given. */
const readerMs = 60_000

interface Watching {
  readonly limit: number
  readonly isUnread: boolean
  readonly after: number
  readonly isRead: boolean
  readonly forMs?: number
  readonly output: Output
  readonly signal: AbortSignal
}

async function watch(control: AgentControl, watching: Watching): Promise<void> {
  const { limit, isUnread, isRead, output, signal, forMs } = watching
  const look = { limit, isUnread, waitMs, ...(forMs && { forMs }) }
  if (output.isTerminal && !output.isJson)
    output.note('waiting for mail; you can stop with Ctrl-C, and later mail is kept')
  for (let after = watching.after; !signal.aborted; ) {
    const asked = control.call('inbox', { ...look, after }, signal)
    const answer = await asked.catch((error: unknown) => {
      if (!signal.aborted) throw error
    })
    if (answer === undefined) return
    for (const mail of answer.mails) {
      const shown = describe(mail)
      output.record(shown, () =>
        output.isTerminal
          ? arrivalOf(shown)
          : lineOf(shown, lineLengthMax[isRead ? 'read' : 'seen']),
      )
      after = mail.cursor
    }
    if (isRead) await acknowledge(control, answer.mails, signal)
  }
}

async function acknowledge(
  control: AgentControl,
  mails: readonly ControlMail[],
  signal: AbortSignal,
): Promise<void> {
  const unread = mails.filter(({ isRead }) => !isRead)
  // Acknowledgements of one batch are synced to disk together.
  for (let from = 0; from < unread.length; from += acknowledgedAtOnce) {
    const batch = unread.slice(from, from + acknowledgedAtOnce)
    await Promise.all(batch.map(({ cursor }) => control.call('inbox-ack', { cursor }, signal)))
  }
}

type Shown = ReturnType<typeof describe>

function describe({ payload, createdMs, ...mail }: ControlMail) {
  const created = new Date(createdMs).toISOString()
  return { ...mail, created, ...showPayload(mail.type, payload) }
}

/** The complete line, for programs that read lines. */
function lineOf(mail: Shown, lengthMax: number): string {
  const { cursor, created, from, name, type, priority, isRead } = mail
  const who = name === '' ? from : `${printable(name)} ${from}`
  const how = `${priority === 'normal' ? '' : ` ${priority}`}${isRead ? ' (read)' : ''}`
  return `${cursor} ${created} ${who} ${type}${how}: ${printable(payloadLine(mail), lengthMax)}`
}

/** The short line that a terminal shows when mail arrives. */
function arrivalOf(mail: Shown): string {
  const { cursor, from, name, type } = mail
  const text = printable(payloadLine(mail), lineLengthMax.read)
  return `${cursor} ${printable(name) || from} ${printable(type)}: ${text}`
}

function tableOf(mails: readonly Shown[], output: Output, lengthMax: number): string[] {
  if (mails.length === 0) return []
  const rows = mails.map((mail) => [
    String(mail.cursor),
    mail.created,
    printable(mail.name) || mail.from,
    `${printable(mail.type)}${mail.priority === 'normal' ? '' : ` ${mail.priority}`}`,
    `${mail.isRead ? '(read) ' : ''}${printable(payloadLine(mail), lengthMax)}`,
  ])
  return output.table([['MAIL', 'TIME', 'FROM', 'TYPE', 'TEXT'], ...rows], { wrap: 'TEXT' })
}
