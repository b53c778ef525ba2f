// The members of a tab whose agent is shared: the layer between contracts and the changing holder.

import { backoffBoundMs, RecentMap, sleep } from '@myelin/base'
import {
  type AgentSessions,
  type CloseOptions,
  type Fabric,
  FabricError,
  type KnownPeer,
  type Messaging,
  mapValues,
  type Publication,
  type PublicationHandler,
  readMessages,
  readTopic,
  requireTopicPattern,
  requireType,
  type SubscribeOptions,
  type Subscription,
} from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { MessageTypes } from '@myelin/wire'
import { wholeTypeOf } from '@myelin/wire/values'
import { holderOnly } from '../errors.ts'
import type { PageMembers, PageServices, PageTrust } from '../own-members.ts'
import type { Login } from '../visiting.ts'
import type { Holder } from './holder.ts'
import { followedTopicsMax, visitPauses } from './limits.ts'
import { iterable } from './linked-holder.ts'
import type { Seat } from './seat.ts'
import { handleMail, mailSender, openInbox, type TabMailParts } from './tab-mail.ts'

export interface TabMembersParts extends TabMailParts {
  readonly types: MessageTypes
  close(options: CloseOptions): Promise<void>
}

type Keep = (name: string, register: (holder: Holder) => Disposable) => Disposable

/** Call it when the seat has its first holder. */
export function tabMembers(parts: TabMembersParts): PageMembers {
  const { seat, types, close } = parts
  const { id, name } = seat.last
  const register = types.register.bind(types)
  types.register = (type) => {
    register(type)
    const { encode: _, decode: __, resource, ...facts } = type
    seat.keep((holder) => void holder.lend({ ...facts, hasResource: resource !== undefined }))
  }
  return {
    ...(tabMessaging(parts) as Pick<PageMembers, keyof Messaging>),
    id,
    name,
    types,
    close,
    closeSignal: seat.closeSignal,
    trust: tabTrust(seat),
    sessions: tabSessions(seat),
    stream: (to, type, options) => seat.use((one) => one.stream(to, type, options), options),
    connect: (to, options) => seat.repeat((one) => one.connect(to, options), options),
    disconnect: (agent) => seat.use((one) => one.disconnect(agent)),
    peers: () => seat.current?.peers() ?? [],
    stats: () => seat.last.stats(),
    join: (token, options) => seat.repeat((one) => one.join(token, options), options),
    visit: (login) => visit(parts, login),
  }
}

export function tabServices(seat: Seat): PageServices {
  return {
    publicKey: seat.last.publicKey,
    sign: (message) => seat.repeat((one) => one.sign(message)),
    peersNamed: (to) => seat.repeat((one) => one.peersNamed(to)),
    hears: (...given) => seat.repeat((one) => one.hears(...given)),
  }
}

function tabMessaging(parts: TabMembersParts): Messaging {
  const { seat, types } = parts
  const sendMail = mailSender(seat)
  const [keepHandler, keepStreamHandler] = [handlerKeeper(parts), handlerKeeper(parts)]
  const handle: Messaging['handle'] = (type, handler) => {
    if (type !== '*') requireType(types, wholeTypeOf(type))
    return keepHandler(type, (holder) =>
      holder.handle(type, (input, cursor) =>
        cursor === undefined ? handler(input) : handleMail(parts, handler, { input, cursor }),
      ),
    )
  }
  const mail = {
    send: sendMail,
    inbox: (options: object | undefined) => openInbox(parts, options),
    explain: (to: string) => fabricOf(seat, 'mail.explain').explain(to),
    box: new Proxy(
      {},
      {
        get: (_, name) => {
          const { mailbox } = fabricOf(seat, 'mail.box')
          const member: unknown = Reflect.get(mailbox, name)
          return typeof member === 'function' ? member.bind(mailbox) : member
        },
      },
    ),
  }
  return {
    send: (to, type, payload, options) =>
      'receipt' in Object(options)
        ? sendMail(to, type, payload, options)
        : seat.use((one) => one.send(to, type, payload, options), options),
    sendMany: (...given) => seat.use((one) => one.sendMany(...given), given[3]),
    request: (...given) => seat.use((one) => one.request(...given), given[3]),
    requestStream: (...given) => {
      const open = (holder: Holder): ReturnType<Messaging['requestStream']> => {
        const values = holder.requestStream(...given)
        return iterable({
          next: () => seat.at(holder, () => values.next()),
          return: async () => (await values.return?.()) ?? { done: true, value: undefined },
        })
      }
      return mapValues(
        () => seat.use(open, given[3]),
        (value) => value,
      )
    },
    broadcast: (...given) => seat.use((one) => one.broadcast(...given), given[2]),
    handle,
    handleStream: (type, handler) =>
      keepStreamHandler(type, (holder) => holder.handleStream(type, handler)),
    messages: (type) => readMessages((handler) => handle(type, handler), seat.closeSignal),
    mail,
    topics: tabTopics(seat),
  }
}

/** A type has one handler in each tab. A tab that closes leaves new messages to the others. */
function handlerKeeper({ seat, drain }: TabMembersParts): Keep {
  const handlings = new Map<string, Disposable>()
  drain.signal.addEventListener('abort', () => {
    if (seat.current?.fabric === undefined)
      for (const handling of handlings.values()) handling[Symbol.dispose]()
  })
  return (type, register) => {
    if (handlings.has(type)) {
      const message = `"${type}" has a handler already; dispose that handler first`
      throw new FabricError('FABRIC_HANDLER_EXISTS', message, { kind: 'usage' })
    }
    const handling = seat.keep(register)
    handlings.set(type, handling)
    return {
      [Symbol.dispose]: () => {
        if (handlings.get(type) === handling) handlings.delete(type)
        handling[Symbol.dispose]()
      },
    }
  }
}

function tabTopics(seat: Seat): Messaging['topics'] {
  const readers = new Set<() => void>()
  seat.closeSignal.addEventListener('abort', () => {
    for (const end of readers) end()
  })
  const subscribe = (
    topic: string,
    handler: PublicationHandler<unknown>,
    options?: SubscribeOptions,
  ): Subscription => {
    seat.closeSignal.throwIfAborted()
    requireTopicPattern(topic)
    const { promise: ready, resolve, reject } = Promise.withResolvers<void>()
    ready.catch(() => {})
    const withGaps = gapFinder(options)
    const registration = seat.keep((holder) => {
      const subscription = holder.subscribe(topic, (one) => handler(withGaps(holder, one)), options)
      subscription.ready.then(resolve, (error: unknown) => holder.ended.aborted || reject(error))
      return subscription
    })
    return { ...registration, ready }
  }
  return {
    publish: (...given) => seat.use((one) => one.publish(...given), given[2]),
    subscribe: (topic, use = {}, options) =>
      typeof use === 'function'
        ? subscribe(topic, use as PublicationHandler<unknown>, options as SubscribeOptions)
        : readTopic({ subscribe, readers }, topic, use as SubscribeOptions),
  }
}

/** A new holder does not know what a subscription has had, so the tab finds the gap in between. */
function gapFinder(options?: SubscribeOptions): (holder: Holder, one: Publication) => Publication {
  const last = new RecentMap<string, { holder: Holder; number: number }>(followedTopicsMax)
  return (holder, publication) => {
    const { from, topic, number } = publication
    if (number === undefined) return publication
    const before = last.peek(`${from} ${topic}`)
    last.set(`${from} ${topic}`, { holder, number })
    const count = before === undefined || before.holder === holder ? 0 : number - before.number - 1
    if (count === 0) return publication
    const gap = count > 0 ? ({ reason: 'dropped', count } as const) : ({ reason: 'reset' } as const)
    options?.onGap?.({ ...gap, from, topic })
    return { ...publication, gap }
  }
}

function tabTrust(seat: Seat): PageTrust {
  return {
    get size() {
      return seat.last.trust.size
    },
    get: (agent) => seat.last.trust.get(agent),
    list: () => seat.last.trust.list(),
    add: (entry) => seat.repeat(({ trust }) => trust.add(entry)),
    remove: (agent) => seat.repeat(({ trust }) => trust.remove(agent)),
    lapse: (agent) => seat.repeat(({ trust }) => trust.lapse(agent)),
    watch: (watcher) => seat.keep(({ trust }) => trust.watch(watcher)),
  }
}

function tabSessions(seat: Seat): AgentSessions {
  const learned = new Map<AgentId, KnownPeer>()
  seat.keep((holder) => {
    for (const peer of learned.values()) holder.learn(peer)
  })
  return {
    keep: (to, options) => seat.keep((holder) => holder.keep(to, options)),
    ping: (to) => seat.repeat((one) => one.ping(to)),
    flush: (to, options) => seat.use((one) => one.flush(to, options), options),
    watch: (listener) => seat.keep((holder) => holder.watch(listener)),
    learn: (peer) => {
      seat.current?.learn(peer)
      learned.set(peer.agent, peer)
    },
    known: (agent) => fabricOf(seat, 'sessions.known').known(agent),
    resolve: (to) => fabricOf(seat, 'sessions.resolve').resolve(to),
  }
}

/** The latest login of each tab at each site. */
const loginsOfTabs = new WeakMap<Seat, Map<AgentId, Login>>()

/** Nothing of a visit is stored, so each later holder visits anew. */
async function visit({ seat, clock }: TabMembersParts, login: Login): Promise<AgentId> {
  const site = await seat.repeat((holder) => holder.visit(login))
  const logins = loginsOfTabs.get(seat) ?? new Map<AgentId, Login>()
  const isKnown = logins.has(site)
  loginsOfTabs.set(seat, logins.set(site, login))
  if (isKnown) return site
  const visitAt = (holder: Holder): Promise<AgentId> => holder.visit(logins.get(site) ?? login)
  const again = async (holder: Holder): Promise<void> => {
    for (let round = 1; ; round += 1) {
      await sleep(clock, backoffBoundMs(round, visitPauses), holder.ended)
      if (await visitAt(holder).catch(() => {})) return
    }
  }
  seat.prepareWith((holder) => visitAt(holder).catch(() => void again(holder).catch(() => {})))
  return site
}

function fabricOf(seat: Seat, what: string): Fabric {
  const { fabric } = seat.last
  if (fabric === undefined || !(seat.current || seat.closeSignal.aborted)) throw holderOnly(what)
  return fabric
}
