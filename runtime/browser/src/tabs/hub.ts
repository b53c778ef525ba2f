// The agent in the tab that holds its home, which gives each tab a `Holder`. A message goes to one of the tabs
// that handle its type, and a publication to all that subscribe.

import { sleep, withDeadline } from '@myelin/base'
import { type CloseOptions, type HandlerInput, mailOf } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { MessageTypes } from '@myelin/wire'
import { type AgentOptions, closeAll, openParts, type Platform } from '../assembly.ts'
import { type OwnMembers, ownMembers, ownServices } from '../own-members.ts'
import type { PageClock } from '../page-clock.ts'
import type { End, PageParts } from '../page-feature.ts'
import type { Holder } from './holder.ts'
import { lendType, withLentTypes } from './lent-types.ts'
import { handlersGraceMs, mailGraceMs } from './limits.ts'
import type { Presence } from './presence.ts'

export interface HubParts {
  /** Whether this tab has followed another holder. */
  readonly isTakeover: boolean
  readonly options: AgentOptions
  readonly platform: Platform
  readonly clock: PageClock
  /** Those of the holder's own tab. */
  readonly types: MessageTypes
  readonly presence: Presence
}

type Handle<Handler> = (type: string, handler: Handler) => Disposable

export class Hub {
  readonly #parts: PageParts
  readonly #members: OwnMembers
  readonly #presence: Presence
  readonly #handlers: Pick<Holder, 'handle' | 'handleStream'>
  #isMailHeld = false

  private constructor(parts: PageParts, members: OwnMembers, presence: Presence) {
    const { fabric } = parts
    this.#parts = parts
    this.#members = members
    this.#presence = presence
    this.#handlers = {
      handle: forManyTabs((type, handler) =>
        fabric.handle(type, (input: HandlerInput) => handler(input, mailOf(input)?.cursor)),
      ),
      handleStream: forManyTabs(members.handleStream),
    }
  }

  static async open({
    options,
    platform,
    clock,
    types,
    presence,
    isTakeover,
  }: HubParts): Promise<Hub> {
    const ends: End[] = []
    const close = (closing?: CloseOptions): Promise<void> => closeAll(ends, closing)
    try {
      const parts = await openParts(options, platform, { ends, clock, types: withLentTypes(types) })
      const hub = new Hub(
        parts,
        ownMembers({ ...platform, ...parts, ...parts.home, close }),
        presence,
      )
      if (parts.fabric.mailbox.stats.unread.messages > 0)
        hub.#holdMail(await presence.links(), isTakeover)
      await parts.kept.rejoin()
      return hub
    } catch (error) {
      await close().catch(() => {})
      throw error
    }
  }

  /** The agent for one tab, whose visits last until `ended`. */
  holderUntil(ended: AbortSignal): Required<Holder> {
    const members = this.#members
    const { fabric } = this.#parts
    const { mailbox, types } = fabric
    return {
      ...members,
      ...members.sessions,
      ...ownServices(this.#parts),
      ...this.#handlers,
      ended,
      fabric,
      sendMail: members.mail.send,
      publish: members.topics.publish,
      subscribe: members.topics.subscribe,
      inbox: (options, wake) => {
        const [reader, watch] = [mailbox.reader(options), mailbox.watch(wake)]
        return {
          take: async () => (this.#isMailHeld ? undefined : await reader.next({ timeoutMs: 0 })),
          [Symbol.dispose]: () => {
            for (const one of [watch, reader]) one[Symbol.dispose]()
          },
        }
      },
      ack: (cursor) => mailbox.ack(cursor),
      visit: (login) => members.visit(login, ended),
      lend: (type) => lendType(types, type),
    }
  }

  /** Resolves when the tabs of these ended links have no mail in hand, or have had their time. */
  async whenMailIsBack(links: readonly string[]): Promise<void> {
    const gone = Promise.all(links.map((link) => this.#presence.whenGone(link)))
    const { clock, fabric } = this.#parts
    const limit = { clock, timeoutMs: mailGraceMs, signal: fabric.drain.signal, what: 'a tab' }
    await withDeadline(gone, limit).catch(() => {})
  }

  /**
   * The sessions of a frozen holder stay open, and a peer sends in the oldest one that it has. It gives up a silent
   * one when the agent resumes a session beside it, so each first session is replaced once.
   */
  displaceFrozenSessions(): void {
    const { fabric } = this.#parts
    const replace = async (peer: AgentId): Promise<void> => {
      // The ticket for the resumption comes before the pong.
      await fabric.ping(peer)
      await fabric.move(peer, fabric.known(peer)?.addresses ?? [])
    }
    const replaced = new Set<AgentId>()
    fabric.watchPeers((event) => {
      if (event.kind !== 'connected' || replaced.has(event.peer.agent)) return
      replaced.add(event.peer.agent)
      replace(event.peer.agent).catch(() => {})
    })
  }

  close(options: CloseOptions): Promise<void> {
    return this.#members.close(options)
  }

  /** A tab may still handle mail of the holder before, and then acknowledges it here. Or it has yet to add
   * its handler again, whose mail a reader of this tab would take. */
  #holdMail(links: readonly string[], isTakeover: boolean): void {
    if (links.length === 0 && !isTakeover) return
    const { mailbox } = this.#parts.fabric
    const none = (): boolean => false
    this.#isMailHeld = true
    mailbox.usualSenders = () => none
    void Promise.all([this.whenMailIsBack(links), sleep(this.#parts.clock, handlersGraceMs)]).then(
      () => {
        this.#isMailHeld = false
        mailbox.usualSenders = undefined
        mailbox.handlersChanged()
      },
    )
  }
}

/** Lets a type have a handler in each tab. The oldest one is called. */
function forManyTabs<Handler extends (...given: never[]) => unknown>(
  handle: Handle<Handler>,
): Handle<Handler> {
  const byType = new Map<string, { entries: Set<[Handler]>; handling: Disposable }>()
  return (type, handler) => {
    const entry: [Handler] = [handler]
    const known = byType.get(type)
    const entries = (known?.entries ?? new Set<[Handler]>()).add(entry)
    const first = (...given: never[]): unknown =>
      entries
        .values()
        .next()
        .value?.[0](...given)
    const handling = known?.handling ?? handle(type, first as Handler)
    byType.set(type, { entries, handling })
    return {
      [Symbol.dispose]: () => {
        if (!entries.delete(entry) || entries.size > 0) return
        byType.delete(type)
        handling[Symbol.dispose]()
      },
    }
  }
}
