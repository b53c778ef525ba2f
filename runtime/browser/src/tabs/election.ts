// Decides which tab holds a home, and gives this tab's seat its holders. Each tab waits for one Web Lock. The tab
// that has it runs the agent, and the others link to it. If that tab is frozen, one of them steals the lock, and
// the database then refuses the writes of the former holder.

import type { Logger, Timer } from '@myelin/base'
import type { CloseOptions } from '@myelin/fabric'
import type { Drain } from '@myelin/mail/reading'
import type { MessageTypes } from '@myelin/wire'
import { holderGone } from '../errors.ts'
import { randomId } from '../random-id.ts'
import type { Hub } from './hub.ts'
import type { HurriedClock } from './hurried-clock.ts'
import { handlersGraceMs, silentTicksMax, tickMs } from './limits.ts'
import { Link } from './link.ts'
import { linkedHolder } from './linked-holder.ts'
import type { Offer, Snapshot } from './offer.ts'
import type { Presence } from './presence.ts'
import type { Seat } from './seat.ts'
import { Term } from './term.ts'

export interface ElectionParts {
  readonly home: string
  readonly seat: Seat
  readonly clock: HurriedClock
  readonly types: MessageTypes
  readonly drain: Drain
  readonly logger: Logger
  readonly presence: Presence
  /** `deposed` is called when the database shows that another tab holds the home. */
  openHub(deposed: () => void): Promise<Hub>
  /** Called if this tab cannot run the agent. */
  failed(error: unknown): void
}

type Notice =
  | { readonly kind: 'question' }
  | { readonly kind: 'holder'; readonly holder: string; readonly isOpen: boolean }
  | { readonly kind: 'link'; readonly holder: string; readonly link: string }

interface Holding {
  readonly id: string
  readonly end: AbortController
  readonly isStolen: boolean
  /** Undefined while the agent opens. */
  term?: Term
}

export class Election {
  readonly #parts: ElectionParts
  readonly #channel: BroadcastChannel
  #candidacy = new AbortController()
  #holding: Holding | undefined
  /** Settles when this tab has given the lock back. */
  #held: Promise<void> | undefined
  #following: { readonly holder: string; readonly link: Link } | undefined
  #silentTicks = 0
  #timer: Timer | undefined
  #isResigned = false
  #closing: CloseOptions | undefined

  constructor(parts: ElectionParts) {
    this.#parts = parts
    this.#channel = new BroadcastChannel(`myelin-tabs ${parts.home}`)
    this.#channel.onmessage = ({ data }) => this.#take(data)
    this.#stand({ steal: false })
    this.#tick()
  }

  /** This tab will not hold the home again, and serves no other tab. */
  resign(): void {
    this.#isResigned = true
    this.#candidacy.abort()
    this.#holding?.term?.endLinks()
  }

  async close(options: CloseOptions): Promise<void> {
    this.resign()
    this.#closing = options
    this.#timer?.cancel()
    this.#following?.link.end()
    this.#channel.close()
    this.#holding?.end.abort(holderGone())
    await this.#held
  }

  #stand({ steal }: { readonly steal: boolean }): void {
    if (this.#isResigned) return
    this.#candidacy.abort()
    this.#candidacy = new AbortController()
    const end = new AbortController()
    const options = steal ? { steal } : { signal: this.#candidacy.signal }
    const hold = (): Promise<void> | undefined => {
      if (this.#isResigned || end.signal.aborted) return undefined
      this.#held = this.#hold({ id: randomId(), end, isStolen: steal })
      return this.#held
    }
    navigator.locks
      .request(`myelin-holder ${this.#parts.home}`, options, hold)
      .catch(() => end.abort(holderGone()))
  }

  async #hold(holding: Holding): Promise<void> {
    const { signal } = holding.end
    const ended = new Promise((resolve) => signal.addEventListener('abort', resolve))
    this.#holding = holding
    this.#following?.link.end()
    this.#announce(holding)
    try {
      await this.#open(holding)
      await ended
    } catch (error) {
      if (!signal.aborted) this.#parts.failed(error)
    }
    try {
      await holding.term?.close(this.#closing ?? { drainMs: 0 })
    } catch (error) {
      // A holder that has lost the home cannot store anything.
      if (this.#closing !== undefined) throw error
    }
    this.#holding = undefined
    this.#stand({ steal: false })
    this.#post({ kind: 'question' })
  }

  async #open(holding: Holding): Promise<void> {
    const { seat, clock, presence, openHub } = this.#parts
    const { id, end } = holding
    const hub = await openHub(() => end.abort(holderGone()))
    const own = hub.holderUntil(end.signal)
    holding.term = new Term({ hub, presence, clock }, own)
    if (holding.isStolen) hub.displaceFrozenSessions()
    const isTakeover = seat.id !== undefined
    if (isTakeover) clock.setTimer(handlersGraceMs, own.fabric.earlyArrivals.hold())
    const leave = await presence.hold(id)
    if (end.signal.aborted) return leave()
    seat.attach(own, leave)
    this.#announce(holding)
  }

  #take(notice: Notice): void {
    const holding = this.#holding
    if (holding === undefined) {
      if (notice.kind === 'holder') this.#found(notice.holder, notice.isOpen)
    } else if (notice.kind === 'question') {
      // A tab that thaws learns of a stolen lock before this resolves.
      void navigator.locks.query().then(() => this.#announce(holding))
    } else if (notice.kind === 'link' && notice.holder === holding.id && this.#serves(holding))
      holding.term?.serve(notice.link)
  }

  #serves({ term, end }: Holding): boolean {
    return term !== undefined && !end.signal.aborted && !this.#isResigned
  }

  /** A holder that opens or closes answers too, so that it keeps the lock meanwhile. */
  #announce(holding: Holding): void {
    if (holding.end.signal.aborted) return
    this.#post({ kind: 'holder', holder: holding.id, isOpen: this.#serves(holding) })
  }

  #found(holder: string, isOpen: boolean): void {
    this.#silentTicks = 0
    if (this.#following?.holder === holder) return
    this.#following?.link.end()
    if (isOpen) void this.#follow(holder)
  }

  async #follow(holder: string): Promise<void> {
    const { seat, presence, clock } = this.#parts
    const id = randomId()
    const present = presence.hold(id)
    let isAttached = false
    let snapshot: Snapshot
    const greeted = (latest: Snapshot, offer?: Offer): void => {
      snapshot = latest
      if (offer === undefined) return
      isAttached = true
      seat.attach(linkedHolder({ ...this.#parts, link, offer, snapshot: () => snapshot }), leave)
    }
    const leave = (): void => void present.then((release) => release())
    const link: Link = new Link({ id, endError: holderGone(), pinged: clock.hurry, greeted })
    this.#following = { holder, link }
    link.ended.addEventListener('abort', () => {
      this.#following = undefined
      if (!isAttached) leave()
      this.#post({ kind: 'question' })
    })
    await present
    if (!link.ended.aborted) this.#post({ kind: 'link', holder, link: id })
  }

  #tick(): void {
    this.#timer = this.#parts.clock.setTimer(tickMs, () => this.#tick())
    if (this.#holding !== undefined) return void this.#holding.term?.tick()
    const isAlive = this.#following?.link.tick()
    if (isAlive) return
    // The holder gets one more tick to answer, because it may only have missed the link.
    if (isAlive === false) this.#silentTicks = silentTicksMax - 1
    const isFrozen = this.#silentTicks >= silentTicksMax
    this.#silentTicks = isFrozen ? 0 : this.#silentTicks + 1
    if (isFrozen) this.#stand({ steal: true })
    else this.#post({ kind: 'question' })
  }

  #post(notice: Notice): void {
    if (this.#closing === undefined) this.#channel.postMessage(notice)
  }
}
