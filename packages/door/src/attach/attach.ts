// Puts an attached agent together.

import { withDeadline } from '@myelin/base'
import { exceptionPrinter } from '@myelin/base/exceptions'
import { systemClock as clock } from '@myelin/base/system'
import { encodePayload } from '@myelin/fabric'
import type { AnyFeature, DoorMethods, ProgramDoor } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { builtInMessageTypes, type MessageTypes } from '@myelin/wire'
import type { ControlPeer } from '../protocol/control-peer.ts'
import { misuse } from '../protocol/door-faults.ts'
import { op } from '../protocol/door-frame.ts'
import type { DoorMethodTypes } from '../protocol/door-methods.ts'
import type { AttachedCore, AttachedHandler, AttachOptions, Sharing } from './attached-agent.ts'
import { AttachedHandlers } from './attached-handlers.ts'
import { DoorInbox } from './attached-inbox.ts'
import * as rules from './attached-options.ts'
import { sendingOf } from './attached-sending.ts'
import { readTopic, subscribe } from './attached-subscription.ts'
import { Attachment } from './attachment.ts'
import { methodsAt } from './door-methods.ts'
import { searchDoor } from './door-search.ts'

type CoreMethods = DoorMethodTypes & {
  peers: { params: object; result: { readonly peers: readonly ControlPeer[] } }
}

const { checkOptions } = rules
const drainMsDefault = 10_000

/** The result also has the members that the features add. */
export async function attach(
  options: AttachOptions,
  features: readonly AnyFeature[],
): Promise<AttachedCore> {
  checkOptions('attachAgent', options, rules.attachRules)
  if (options.home !== undefined && options.socket !== undefined)
    throw misuse('attachAgent takes a home or a socket; leave out one of them')
  const { logger = exceptionPrinter(clock) } = options
  const attachment = new Attachment(await searchDoor(options), logger)
  const { closeSignal } = attachment
  const types = typesAt(attachment)
  const handlers = new AttachedHandlers(types, logger)
  const { send, request, requestStream, publish } = sendingOf(attachment, types)
  const call: DoorMethods<CoreMethods>['call'] = async (method, params, signal) =>
    await methodsAt<CoreMethods>(await attachment.reach(signal)).call(method, params, signal)
  const handle = (type: string, handler: AttachedHandler<never>, sharing: Sharing = {}) => {
    checkOptions('handle', sharing, rules.handleRules)
    requireType(types, type)
    const frame = {
      op: op.listen,
      type,
      options: JSON.stringify({ ...sharing, isCancellable: true }),
    }
    return attachment.keep(`the handler of "${type}"`, (link, signal) =>
      link.open(frame, { signal, take: (one) => handlers.take(link, one, handler as never) }),
    )
  }
  let closing: Promise<void> | undefined
  const close: AttachedCore['close'] = async (terms = {}) => {
    checkOptions('close', terms, rules.closeRules)
    const limit = { clock, timeoutMs: terms.drainMs ?? drainMsDefault, what: 'the handlers' }
    closing ??= attachment.close(() =>
      withDeadline(handlers.drain(closeSignal.reason), limit).catch(() => {}),
    )
    await closing
  }
  return {
    ...(await featureMembers(attachment, features)),
    get id() {
      return attachment.greeting.agent as AgentId
    },
    get name() {
      return attachment.greeting.name
    },
    get addresses() {
      return attachment.greeting.addresses
    },
    types,
    send: send as AttachedCore['send'],
    request: request as AttachedCore['request'],
    requestStream: requestStream as AttachedCore['requestStream'],
    handle,
    broadcast: async (type, value, terms = {}) => {
      checkOptions('broadcast', terms, rules.broadcastRules)
      const payload = encodePayload(types, type, value)
      return await call('broadcast', { type, payload, priority: terms.priority }, terms.signal)
    },
    peers: async () => (await call('peers', {})).peers,
    disconnect: async (agent) => void (await call('disconnect', { agent })),
    health: () => call('health', {}),
    mail: {
      send: (async (to: string, type: string, value: unknown, terms: { receipt?: 'none' } = {}) => {
        checkOptions('mail.send', terms, rules.sendRules)
        return await send(to, type, value, { ...terms, receipt: terms.receipt ?? 'stored' })
      }) as AttachedCore['mail']['send'],
      inbox: (terms = {}) => {
        checkOptions('mail.inbox', terms, rules.inboxRules)
        return new DoorInbox(attachment, types, terms.types)
      },
    },
    topics: {
      publish,
      subscribe: ((topic: string, handler?: unknown) => {
        if (typeof handler === 'function')
          return subscribe({ attachment, types }, topic, handler as never)
        checkOptions('topics.subscribe', handler as object, {})
        return readTopic({ attachment, types }, topic)
      }) as AttachedCore['topics']['subscribe'],
    },
    close,
    closeSignal,
    [Symbol.asyncDispose]: () => close(),
  }
}

async function featureMembers(
  attachment: Attachment,
  features: readonly AnyFeature[],
): Promise<object> {
  const door: ProgramDoor<object> = {
    clock,
    logger: attachment.logger,
    closeSignal: attachment.closeSignal,
    reach: async (signal) => methodsAt(await attachment.reach(signal)),
    keep: (what, open) => attachment.keep(what, (link, signal) => open(methodsAt(link), signal)),
  }
  return Object.assign({}, ...(await Promise.all(features.map((one) => one.atDoor?.(door)))))
}

/** The agent drops answers, publications and mail of a type whose name it has not been told. */
function typesAt(attachment: Attachment): MessageTypes {
  const types = builtInMessageTypes()
  const register = types.register.bind(types)
  const told = new Set<string>()
  types.register = (type) => {
    register(type)
    const { name } = type
    if (told.has(name)) return
    told.add(name)
    attachment.keep(`the type "${name}"`, async (link) => {
      // A program without the right to the type learns that when it uses it.
      await methodsAt<CoreMethods>(link)
        .call('type-add', { type: name })
        .catch(() => {})
      return { ended: link.ended }
    })
  }
  return types
}

function requireType(types: MessageTypes, type: string): void {
  if (types.get(type) === undefined) encodePayload(types, type, undefined)
}
