// Puts an attached agent together.

import { exceptionPrinter } from '@myelin/base/exceptions'
import { systemClock as clock } from '@myelin/base/system'
import {
  programMembers,
  programMesh,
  type SubscribeOptions,
  type TopicReaderOptions,
} from '@myelin/fabric'
import type { DoorReading, ProgramDoor } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { ReaderOptions, TakenMail } from '@myelin/mail'
import { type MessageEnds, Reader } from '@myelin/mail/reading'
import { builtInMessageTypes, type MessageTypes } from '@myelin/wire'
import { misuse } from '../protocol/door-faults.ts'
import { type DoorFrame, op } from '../protocol/door-frame.ts'
import type { AttachedCore, AttachOptions } from './attached-agent.ts'
import { type CoreMethods, callsOf } from './attached-calls.ts'
import { AttachedHandlers } from './attached-handlers.ts'
import { DoorInbox } from './attached-inbox.ts'
import { meshOf } from './attached-mesh.ts'
import * as rules from './attached-options.ts'
import { receivingOf } from './attached-receiving.ts'
import { sendingOf } from './attached-sending.ts'
import { readTopic, subscribe } from './attached-subscription.ts'
import { Attachment } from './attachment.ts'
import { methodsAt } from './door-methods.ts'
import { searchDoor } from './door-search.ts'
import { receivedOf } from './received.ts'

const { checkOptions } = rules

/** The result also has the members that the features add. */
export async function attach(
  options: AttachOptions,
  features: (door: ProgramDoor<never>) => { readonly topics: object },
): Promise<AttachedCore> {
  checkOptions('attachAgent', options, rules.attachRules)
  if (options.home !== undefined && options.socket !== undefined)
    throw misuse('attachAgent takes a home or a socket; leave out one of them')
  const { logger = exceptionPrinter(clock) } = options
  const attachment = new Attachment(await searchDoor(options), logger)
  const { closeSignal } = attachment
  const types = typesAt(attachment)
  const handlers = new AttachedHandlers(types, logger, attachment.drain)
  const { ask, askStream, post, publish, ...sending } = sendingOf(attachment, types)
  const receiving = receivingOf(attachment, types, handlers)
  const { box, broadcast, ...calls } = callsOf(attachment, types)
  const plainMesh = meshOf({ attachment, types, ask, askStream, post, handle: receiving.handle })
  const mesh: AttachedCore['mesh'] = programMesh(plainMesh, types)
  let closing: Promise<void> | undefined
  const close: AttachedCore['close'] = async (terms = {}) => {
    checkOptions('close', terms, rules.closeRules)
    closing ??= attachment.close(terms.drainMs)
    await closing
  }
  const members = features(doorOf(attachment, types))
  const messaging = {
    ...({ ...sending, ...receiving } as Pick<
      AttachedCore,
      keyof typeof sending | keyof typeof receiving
    >),
    broadcast,
    mail: {
      box,
      send: (async (to: string, type: string, value: unknown, terms: { receipt?: 'none' } = {}) => {
        checkOptions('mail.send', terms, rules.sendRules)
        return await sending.send(to, type, value, { ...terms, receipt: terms.receipt ?? 'stored' })
      }) as AttachedCore['mail']['send'],
      inbox: (terms: Pick<ReaderOptions, 'types' | 'attemptsMax'> = {}) => {
        checkOptions('mail.inbox', terms, rules.inboxRules)
        const payloadOf = (frame: DoorFrame) => receivedOf(types, frame).payload
        const options = { types: terms.types, attemptsMax: terms.attemptsMax }
        const request = { op: op.inbox, options, payloadOf }
        return new Reader(new DoorInbox<TakenMail>(attachment, request))
      },
    },
    topics: {
      ...members.topics,
      publish,
      subscribe: ((topic: string, handler?: unknown, given?: SubscribeOptions) => {
        if (typeof handler === 'function') {
          checkOptions('topics.subscribe', given, rules.subscribeRules)
          return subscribe({ attachment, types }, topic, handler as never, { onGap: given?.onGap })
        }
        const options = handler as TopicReaderOptions | undefined
        checkOptions('topics.subscribe', options, { ...rules.signalRules, ...rules.subscribeRules })
        return readTopic({ attachment, types }, topic, options)
      }) as AttachedCore['topics']['subscribe'],
    },
  }
  return {
    ...members,
    get id() {
      return attachment.greeting.agent as AgentId
    },
    get name() {
      return attachment.greeting.name
    },
    get addresses() {
      return attachment.greeting.addresses
    },
    get mesh() {
      return attachment.greeting.extensions?.includes('mesh') ? mesh : undefined
    },
    types,
    ...programMembers(messaging, types, closeSignal),
    ...calls,
    close,
    closeSignal: attachment.drain.signal,
    [Symbol.asyncDispose]: () => close(),
  } as AttachedCore
}

function doorOf(attachment: Attachment, types: MessageTypes): ProgramDoor<never> {
  return {
    clock,
    logger: attachment.logger,
    drain: attachment.drain,
    closeSignal: attachment.closeSignal,
    reach: async (signal) => methodsAt(await attachment.reach(signal)),
    hold: (work) => attachment.hold(work),
    keep: (what, open) => attachment.keep(what, (link, signal) => open(methodsAt(link), signal)),
    read: <Item extends MessageEnds>({ flag, subject, options, isTyped }: DoorReading) => {
      const payloadOf = (frame: DoorFrame): unknown => {
        try {
          if (isTyped) return receivedOf(types, frame).payload
        } catch (error) {
          // It may be a dead letter because it does not fit its type.
          if (Object(options).deadLetters !== true) throw error
        }
        return new Uint8Array(frame.payload)
      }
      const request = { op: op.read, flags: flag, type: subject, options, payloadOf }
      const source = new DoorInbox<Item>(attachment, request)
      return { reader: new Reader(source), ready: source.ready }
    },
  }
}

/** The agent drops answers, publications and mail of a type whose name it does not know. */
function typesAt(attachment: Attachment): MessageTypes {
  const types = builtInMessageTypes()
  const register = types.register.bind(types)
  const sent = new Set<string>()
  types.register = (type) => {
    register(type)
    const { name } = type
    if (sent.has(name)) return
    sent.add(name)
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
