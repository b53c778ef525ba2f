// The mailbox of an agent: its outbox, its inbox and the paths between agents. Further paths are
// added with `addPath` and pass the mail that they receive to `take`.

import { atEndOfTurn, checkedPredicate, equalBytes, RecentMap } from '@myelin/base'
import { is } from '@myelin/base/options'
import { checkOptions } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import { type Contents, type MailboxParts, readContents } from './contents.ts'
import { explainMail, nextPathsOf } from './explanation.ts'
import { keepAnswerPath, keptAnswerPaths, ruledPath } from './hidden-paths.ts'
import type { MailAuthorizer, MailCounts } from './incoming.ts'
import { answerPathsMax, mailNeverMs } from './limits.ts'
import type { MailOptions } from './mail-options.ts'
import { OwnMail } from './own-mail.ts'
import { PathChoice, type PathExplanation } from './path-choice.ts'
import type {
  DeadLetter,
  InboxMail,
  InboxUse,
  MailBatch,
  MailPath,
  MailPathName,
  ReadLimits,
} from './ports.ts'
import { MailReader, type ReaderOptions } from './reader.ts'
import type { Receipt } from './receipt.ts'
import type { ReceiptFault } from './receipts.ts'
import { faultsOf, waitingMails } from './recipient.ts'
import type { SenderFilter } from './type-queue.ts'

export type { MailboxOptions, MailboxParts } from './contents.ts'

export interface MailboxStats extends MailCounts {
  /** Unread mail, in total and for each sender. */
  readonly unread: { readonly messages: number; readonly bytes: number }
  readonly senders: readonly InboxUse[]
  /** Mail that its recipients have not confirmed. */
  readonly outbox: readonly {
    readonly to: AgentId
    readonly messages: number
    readonly bytes: number
  }[]
  readonly deadLetters: number
}

/** Stores mail until its recipient has confirmed it, and keeps received mail until it was read. */
export class Mailbox {
  /** Whose mail a handler takes for which `limitHandler` was not called. @internal */
  usualSenders: ((type: string) => SenderFilter | undefined) | undefined
  /** @internal */
  readonly own: OwnMail
  /** The paths that receipts for agents have to take. */
  readonly #answerPaths = new RecentMap<AgentId, MailPathName>(answerPathsMax)
  readonly #parts: MailboxParts
  readonly #paths: PathChoice
  readonly #counts: MailCounts = { accepted: 0, duplicates: 0, refused: 0 }
  /** Readers that wait for mail without a handler. */
  readonly #waiting = new Set<() => void>()
  readonly #handlerSenders = new Map<string, SenderFilter>()
  readonly #preferences: ((to: AgentId) => MailPathName | undefined)[] = []
  #contents: Contents
  #epoch: Uint8Array
  /** True if no mail will be delivered any more. */
  #isOver = false
  /** Set if that is because the store has failed for good. */
  #failure: Error | undefined

  constructor(parts: MailboxParts) {
    this.#parts = parts
    this.own = new OwnMail(parts.signer.agent, parts.store, (batch) =>
      this.take(batch, () => 'none'),
    )
    this.#paths = new PathChoice(parts.options?.prefer, this.own, (to, asked) =>
      ruledPath(parts.hiding, to, asked, this.usualPath(to)),
    )
    const { store } = parts
    this.#contents = this.#read()
    this.#epoch = store.epoch
    for (const [agent, path] of keptAnswerPaths(store)) this.#answerPaths.take(agent, () => path)
    // All callers that wait get the error, and nothing is begun that could not be stored.
    store.watchFailure?.((error) => {
      if (store.watchRecovery === undefined) {
        this.#isOver = true
        this.#failure = error
      }
      this.#halt(error)
    })
    store.watchRecovery?.(() => this.#recover())
  }

  /** The present content of the mailbox, and its counters. */
  get stats(): MailboxStats {
    return {
      ...this.#counts,
      unread: this.#contents.quota.depth,
      senders: this.#contents.quota.uses,
      outbox: this.#contents.outgoing.recipients
        .filter(({ messages }) => messages > 0)
        .map((one) => ({ to: one.agent, messages: waitingMails(one), bytes: one.bytes })),
      deadLetters: this.#contents.dead.count,
    }
  }

  /** @internal */
  get traces(): Contents['traces'] {
    return this.#contents.traces
  }

  /** Why its store cannot be used at present. @internal */
  get storeFailure(): Error | undefined {
    return this.#parts.store.failure
  }

  /** Throws if its store has damage that it cannot repair, so that it does not look empty. @internal */
  requireUndamaged(): void {
    if (this.#parts.store.isDamaged) throw this.storeFailure
  }

  /** @internal */
  get hasFailed(): boolean {
    return this.storeFailure !== undefined
  }

  // ── Sending ────────────────────────────────────────────────────────────────────────────────────────────

  send(
    to: AgentId,
    type: string,
    payload: Uint8Array,
    options: MailOptions,
  ): Promise<Receipt | undefined> {
    if (options.path !== undefined) this.#paths.requireAllowed(to, options.path)
    const path =
      options.path === undefined || options.path === 'auto' ? this.usualPath(to) : undefined
    return this.#contents.outgoing.send(to, type, payload, path ? { ...options, path } : options)
  }

  /** Sends mail from the program `origin` to the other programs of this agent. @internal */
  sendOwn(
    origin: object,
    { type, payload }: Pick<InboxMail, 'type' | 'payload'>,
    options: MailOptions,
  ): Promise<Receipt | undefined> {
    const { own } = this
    const { outgoing } = this.#contents
    return outgoing.send(own.agent, type, payload, options, (mail) => own.posted(mail, origin))
  }

  /**
   * Whether there is or was mail from this agent to the other, which may therefore send receipts.
   */
  hasWrittenTo(agent: AgentId): boolean {
    return this.#contents.outgoing.hasWrittenTo(agent)
  }

  /**
   * Makes dead letters of all unconfirmed mail for an agent, and rejects its senders with `reason`.
   * Resolves with their number when that is durable.
   */
  async giveUp(agent: AgentId, reason: Error): Promise<number> {
    let count = 0
    // The store shows a mail only when it is durable, so the latest ones end in the second round.
    for (let round = 0; round < 2; round += 1) {
      count += this.#contents.outgoing.giveUpAll(agent, reason)
      await this.#parts.store.settled()
    }
    return count
  }

  /** Tells which path mail to an agent takes at the moment, and why. */
  explain(agent: AgentId): PathExplanation {
    const recipient = this.#contents.outgoing.recipient(agent)
    return explainMail(this.#paths, agent, recipient, this.usualPath(agent))
  }

  /** For each recipient whose mail waits for this path while it is closed: why it is. */
  obstaclesOn(path: MailPathName): readonly string[] {
    return this.#contents.outgoing.recipients
      .filter((recipient) => nextPathsOf(recipient).includes(path))
      .flatMap(({ agent }) => this.#paths.obstacle(agent, path) ?? [])
  }

  /**
   * The oldest unconfirmed mail for an agent. `obstacle` says why none of the paths that this mail
   * may take is open, and is undefined if one is.
   */
  oldestFor(
    agent: AgentId,
  ): { readonly createdMs: number; readonly obstacle: string | undefined } | undefined {
    const { outgoing } = this.#contents
    const [oldest, recipient] = [outgoing.oldestFor(agent), outgoing.recipient(agent)]
    if (oldest === undefined || recipient === undefined) return undefined
    const obstacle = this.#paths.obstacle(agent, oldest.wish, faultsOf(recipient))
    return { createdMs: oldest.createdMs, obstacle }
  }

  // ── Reading ────────────────────────────────────────────────────────────────────────────────────────────

  /** Reads mail at the pace of the program. */
  reader(options: ReaderOptions = {}): MailReader {
    const rules = { types: is.list, from: is.callback, attemptsMax: is.number }
    checkOptions('mail.inbox', options, rules)
    const { store, clock, decode, drain } = this.#parts
    const state = {
      mailDispatcher: () => this.#contents.mailDispatcher,
      isOver: () => this.#hasEnded(),
      requireUndamaged: () => this.requireUndamaged(),
      traceOf: (mail: InboxMail) => this.traces.of(mail),
    }
    return new MailReader({ store, clock, decode, drain, ...state }, options)
  }

  /**
   * Gives the handler of a type only mail of the senders for which `from` returns true, or of all
   * senders again without it. Other mail waits for a reader. Call it again when `from` has changed
   * its mind.
   */
  limitHandler(type: string, from: ((sender: AgentId) => boolean) | undefined): void {
    if (from === undefined) this.#handlerSenders.delete(type)
    else this.#handlerSenders.set(type, checkedPredicate('from', from))
    this.#parts.clock.defer(() => this.handlersChanged())
  }

  /** Calls `wake` whenever there may be mail to read. */
  watch(wake: () => void): Disposable {
    return this.#contents.mailDispatcher.watch(wake)
  }

  /**
   * Returns mails after a cursor, including read ones as long as they are kept. This changes
   * nothing.
   */
  peek(after: number, limits: ReadLimits): readonly (InboxMail & { readonly isRead: boolean })[] {
    return this.#parts.store.history(after, limits)
  }

  /**
   * Ends a mail by its cursor, for example after a restart, so that it is not delivered again.
   * Returns false if it was read already.
   */
  async ack(cursor: number): Promise<boolean> {
    const isEnded = this.#contents.mailDispatcher.end(cursor)
    await this.#parts.store.settled()
    return isEnded
  }

  /** Returns the dead letters after a number, the oldest first. */
  deadLetters(after?: number, messagesMax?: number): readonly DeadLetter[] {
    return this.#contents.dead.list(after, messagesMax)
  }

  /**
   * Gives a dead letter another chance: it is delivered or sent again. Returns false if there is
   * none with this number.
   */
  async revive(number: number): Promise<boolean> {
    const [letter] = this.deadLetters(number - 1, 1)
    if (letter?.number !== number) return false
    const { side, peer, mail } = letter
    const { dead, outgoing, incoming } = this.#contents
    if (side === 'out') {
      const sending = outgoing.revive(letter, dead.pathOf(number) ?? this.usualPath(peer))
      dead.take(number)
      await sending
      return true
    }
    dead.take(number)
    // The sender keeps the failure under the mail's key until a receipt replaces it.
    const receipt = mail.isKeyed ? mail.receipt : 'none'
    incoming.enter(peer, { ...mail, expiresMs: mailNeverMs, receipt })
    await this.#parts.store.settled()
    this.#contents.mailDispatcher.pump()
    return true
  }

  /** Deletes a dead letter. Returns false if there is none with this number. */
  async forget(number: number): Promise<boolean> {
    const letter = this.#contents.dead.take(number)
    await this.#parts.store.settled()
    return letter !== undefined
  }

  // ── Paths ──────────────────────────────────────────────────────────────────────────────────────────────

  /** Adds a path for mail, until disposed. */
  addPath(path: MailPath): Disposable {
    const added = this.#paths.add(path)
    const watching = path.watch?.((agent, hasLost) => this.pathsChanged(agent, hasLost))
    return {
      [Symbol.dispose]: () => {
        watching?.[Symbol.dispose]()
        added[Symbol.dispose]()
      },
    }
  }

  /**
   * Takes mails whose sender is proved. Resolves with signed receipts for the sender once the mails
   * are durable; a path that cannot return them at once passes them to `returnReceipts`. Rejects if
   * the store fails. `repeated` is called for mails that arrived before, and returns false if they
   * come too often.
   */
  async take(
    batch: MailBatch,
    authorizer: MailAuthorizer,
    repeated?: (bytes: number) => boolean,
  ): Promise<Uint8Array> {
    const receipts = await this.#contents.incoming.take(batch, authorizer, repeated)
    // What was taken is durable, so its handlers may start as soon as the receipts have left.
    atEndOfTurn(this.#parts.clock, () => this.#contents.mailDispatcher.pump())
    return receipts
  }

  /** Takes signed receipts that a path has brought back. Returns a fault if they are not valid. */
  takeReceipts(bytes: Uint8Array): ReceiptFault | undefined {
    return this.#contents.outgoing.takeReceipts(bytes)
  }

  /** Sends signed receipts back as mail, over any path unless `answerBy` has named one. */
  returnReceipts(to: AgentId, receipts: Uint8Array): void {
    const path = this.#answerPaths.peek(to) ?? this.usualPath(to)
    this.#contents.outgoing.postReceipts(to, { type: mailReceiptsTypeName, path }, receipts)
  }

  /**
   * From now on, receipts for an agent take this path. Another one would show what the path of its mail
   * has hidden.
   */
  answerBy(agent: AgentId, path: MailPathName): void {
    if (this.#answerPaths.peek(agent) === path) return
    this.#answerPaths.delete(agent)
    keepAnswerPath(this.#parts.store, agent, path)
    this.#answerPaths.take(agent, () => path)
  }

  /**
   * From now on, mail that names no path takes the one that `choose` returns, if there is one. The function that was
   * given last is asked first.
   */
  prefer(choose: (to: AgentId) => MailPathName | undefined): void {
    this.#preferences.unshift(choose)
  }

  /** Call this when a path to the agent, or to any agent, has opened or closed. */
  pathsChanged(agent?: AgentId, hasLost?: boolean): void {
    if (agent !== undefined) this.#contents.outgoing.pathsChanged(agent, hasLost)
    else
      for (const recipient of this.#contents.outgoing.recipients)
        this.#contents.outgoing.pathsChanged(recipient.agent, hasLost)
  }

  // ── Life ───────────────────────────────────────────────────────────────────────────────────────────────

  /** Call this when a handler was added. */
  handlersChanged(): void {
    this.#contents.mailDispatcher.pump()
  }

  /** Begins nothing new. Running handlers may finish. */
  stop(reason: Error): void {
    this.#isOver = true
    this.#halt(reason)
  }

  async close(): Promise<void> {
    this.#contents.mailDispatcher.close()
    this.#contents.receipts.close()
    await this.#parts.store.close()
  }

  /** Throws the error of a store that has failed for good, so that no reader takes that for the end. */
  #hasEnded(): boolean {
    if (this.#failure !== undefined) throw this.#failure
    return this.#isOver
  }

  /** The path of mail to this agent that names none, if a preference has chosen one. @internal */
  usualPath(to: AgentId): MailPathName | undefined {
    if (this.#parts.hiding?.routeTo(to) === 'dark') return undefined
    for (const choose of this.#preferences) {
      const path = choose(to)
      if (path !== undefined) return path
    }
    return undefined
  }

  #read(): Contents {
    return readContents({
      ...this.#parts,
      paths: this.#paths,
      counts: this.#counts,
      waiting: this.#waiting,
      own: this.own,
      handlerSenders: {
        get: (type) => this.#handlerSenders.get(type) ?? this.usualSenders?.(type),
      },
      post: (to, receipts) => this.returnReceipts(to, receipts),
    })
  }

  #halt(reason: Error): void {
    this.#contents.mailDispatcher.stop()
    this.#contents.outgoing.close(reason)
  }

  /** Mail that was not durable when the store failed is gone. Its senders send it again. */
  #recover(): void {
    if (this.#isOver) return
    const { mailDispatcher, receipts } = this.#contents
    receipts.close()
    this.#contents = this.#read()
    // In another store, the same numbers stand for other mails.
    if (equalBytes(this.#epoch, this.#parts.store.epoch))
      this.#contents.mailDispatcher.follow(mailDispatcher)
    mailDispatcher.close()
    this.#epoch = this.#parts.store.epoch
    this.pathsChanged()
    this.handlersChanged()
  }
}
