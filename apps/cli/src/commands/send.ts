// myelin send: sends one message.

import { MyelinError } from '@myelin/base'
import {
  agentOptions,
  agentText,
  customOption,
  defineCommand,
  durationOption,
  payloadDetails,
  printable,
  readableNames,
  StopRequest,
  timeoutOf,
  timeoutOption,
  usageError,
} from '@myelin/command'
import { parseAgentId } from '@myelin/identity'
import type { AgentControl } from '../agent/command-calls.ts'
import { openSender } from '../messages/open-sender.ts'

const kept = 'the mail is stored and leaves when the peer can be reached (see "myelin outbox")'

export const send = defineCommand({
  name: 'send',
  summary: 'Send one message to a peer.',
  details: [
    'TO is an agent id, a name or an address that ends in /p2p/<agent id>. The peer must be trusted. The command ends when the peer has the message. If no program handles the message there, it waits in the inbox of the peer. With --delivery at-least-once, it is sent again until it is handled or fails.',
    'With --receipt, the message is sent as mail: it is stored on disk until the peer has it, however long that takes. The command prints a receipt that the peer has signed; check it with "myelin receipt verify".',
    'With --path circuit, the session with the peer moves to an onion route first, and stays there until "myelin onion unhide". With --path mix, the message goes as mail through the mixnet.',
    ...payloadDetails,
  ],
  options: {
    delivery: {
      kind: 'text',
      value: 'HOW',
      values: ['at-least-once', 'at-most-once'],
      describes: 'at-least-once, or at-most-once, which drops messages that no program handles.',
    },
    receipt: {
      kind: 'text',
      value: 'LEVEL',
      values: ['none', 'sent', 'stored', 'delivered', 'read'],
      describes: 'Send as mail, and wait until it is none, sent, stored, delivered or read.',
    },
    priority: {
      kind: 'text',
      value: 'LEVEL',
      values: ['low', 'normal', 'high', 'critical'],
      describes: 'For mail: low, normal (default), high or critical.',
    },
    path: {
      kind: 'text',
      value: 'PATH',
      values: ['auto', 'direct', 'relay', 'bundle', 'mix', 'circuit'],
      describes:
        'circuit (onion routing) or mix (mixnet) hide who talks to whom. For mail also direct, relay or bundle.',
    },
    ttl: {
      kind: 'text',
      value: 'TIME',
      describes: 'For mail: expire after this time, such as 12h.',
    },
    key: {
      kind: 'text',
      value: 'KEY',
      describes: 'For mail: repeated mail with the same key is delivered once.',
    },
    ...timeoutOption,
    ...customOption,
    ...agentOptions,
  },
  operands: {
    to: { describes: 'Agent id, name or address with /p2p/.' },
    type: {
      describes: 'Message type, or the text itself, which is sent with the type data.',
      values: readableNames,
    },
    payload: { describes: 'Text, JSON, or - for the standard input.', optional: true },
  },
  examples: [
    'myelin send bob "hello bob"',
    'myelin send bob data hello',
    'myelin send bob data hello --delivery at-least-once',
    'myelin send bob data hello --receipt read --ttl 2d',
    'myelin send bob data hello --path circuit',
    'myelin send bob status-update \'{"state":"ready"}\'',
    'myelin send /ip4/127.0.0.1/tcp/4001/p2p/12D3KooW… data - < file',
  ],
  run: async ({ operands, options, environment, output, signal }) => {
    const timeoutMs = timeoutOf(options)
    const { to } = operands
    const { type, written } = contentOf(operands, options.custom)
    const delivery = deliveryOption(options.delivery)
    const mail = mailOptions(options)
    const about = { request: { options, environment }, to, output, signal }
    const sender = await openSender(about, { type, written, isCustom: options.custom })
    await using control = sender.control
    const message = { to, type, payload: sender.payload, isCustom: options.custom }
    const params = { ...message, ...(timeoutMs && { timeoutMs }), ...(delivery && { delivery }) }
    const way = options.path === 'circuit' ? ({ path: 'circuit' } as const) : {}
    const sending = control.call('send', { ...params, ...way, ...mail }, signal)
    const who = printable(to)
    // Mail for a name is stored only when an agent with that name has been found.
    const isName = !to.includes('/p2p/') && !parseAgentId(to).ok
    const promise = isName ? `once ${who} is found, ${kept}` : kept
    const sent = await output
      .waiting(
        sending,
        mail === undefined
          ? `waiting for ${who}; press Ctrl-C to cancel the message`
          : `waiting for the receipt of ${who}; you can stop with Ctrl-C: ${promise}`,
      )
      .catch(async (error: unknown) => {
        const isEndless = error instanceof MyelinError && error.code === 'NODE_DAEMON_ABSENT'
        const isKept = error instanceof StopRequest || (isEndless && !control.isDaemon)
        if (mail === undefined || !isKept) throw error
        const isStored = !isName || isEndless || (await hasMailFor(control, to))
        output.note(
          isStored
            ? kept
            : `"myelin outbox" lists no mail for ${who}: it has left already, or no such agent was found`,
        )
        throw error
      })
    const { agent, name, bytes, receipt, isInInbox = false } = sent
    const document = {
      agent,
      name,
      type,
      bytes,
      isInInbox,
      ...(receipt && { receipt }),
    }
    output.result(document, function* () {
      const done = receipt?.level ?? (mail === undefined ? 'sent' : 'kept')
      yield `${done} ${bytes} bytes of ${type} to ${agentText(output, { agent, name })}`
      if (isInInbox)
        yield `no program handles ${type} there yet, so the message waits in the inbox of the peer`
      if (receipt !== undefined) yield `receipt ${receipt.encoded}`
    })
    return 0
  },
})

async function hasMailFor(control: AgentControl, name: string): Promise<boolean> {
  const outbox = await control.call('outbox', {}, AbortSignal.timeout(2000)).catch(() => undefined)
  return outbox?.recipients.some((one) => one.name === name) === true
}

/** A single word that is not a message type is the text to send. */
function contentOf(
  { type, payload }: { readonly type: string; readonly payload: string | undefined },
  isCustom: boolean,
): { readonly type: string; readonly written: string | undefined } {
  const isText = payload === undefined && !isCustom && !readableNames.includes(type)
  return isText ? { type: 'data', written: type } : { type, written: payload }
}

function deliveryOption(text: string | undefined): 'at-most-once' | 'at-least-once' | undefined {
  if (text === undefined || text === 'at-most-once' || text === 'at-least-once') return text
  const shown = JSON.stringify(text.slice(0, 40))
  throw usageError(`unknown --delivery ${shown}; use at-most-once or at-least-once`)
}

interface MailFlags {
  readonly receipt: string | undefined
  readonly priority: string | undefined
  readonly path: string | undefined
  readonly ttl: string | undefined
  readonly key: string | undefined
}

/** Returns undefined if the message is not mail. The daemon checks the values. */
function mailOptions(flags: MailFlags): object | undefined {
  const { priority, path, ttl, key, receipt = path === 'mix' ? 'stored' : undefined } = flags
  if (receipt === undefined) {
    if (
      [priority, path === 'circuit' ? undefined : path, ttl, key].some(
        (option) => option !== undefined,
      )
    )
      throw usageError(
        '--priority, --path, --ttl and --key are for mail; add --receipt, such as --receipt stored',
      )
    return undefined
  }
  const ttlMs = durationOption('ttl', ttl, 30 * 86_400_000)
  return {
    receipt,
    ...(priority && { priority }),
    ...(path && { path }),
    ...(ttlMs && { ttlMs }),
    ...(key && { idempotencyKey: key }),
  }
}
