// Takes what programs publish at a broker to the peers, and tells of each message that is given up.

import { type Clock, describeError, type Logger } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { BridgeState, plainText } from './bridge-state.ts'
import type { BusMessage } from './bus.ts'
import { bridgeError, type Crossing } from './crossing.ts'
import { explain } from './explain.ts'
import { heldBytesMax, heldMax, peerRetryMs } from './limits.ts'
import { codeOf, PeerLanes } from './peer-lanes.ts'
import { type Place, WaitingLine } from './waiting-line.ts'

/** The second parts of the addresses of a bridge. */
const ownWords = ['to', 'from', 'publish', 'topic']

export class BusIntake implements Disposable {
  readonly #crossing: Crossing
  readonly #logger: Logger
  readonly #state: BridgeState
  readonly #lanes: PeerLanes
  readonly #clock: Clock
  readonly #line: WaitingLine
  readonly #separator: string
  #held = 0
  #heldBytes = 0
  #isClosed = false

  constructor(crossing: Crossing, clock: Clock, logger: Logger, separator = '/') {
    this.#clock = clock
    this.#line = new WaitingLine(clock)
    this.#separator = separator
    this.#crossing = crossing
    this.#logger = logger
    this.#state = new BridgeState(clock, logger)
    this.#lanes = new PeerLanes(crossing, clock, this.#state)
  }

  /** Resolves when the broker may forget the message. Rejects only if the bridge or its agent closes. */
  async take(given: BusMessage): Promise<void> {
    // An answer at an address of the bridge would be a message in the name of the bridge or of a peer.
    const [first, second = ''] = given.answerPath ?? []
    const isOwn = first === given.path[0] && ownWords.includes(second)
    const message = isOwn ? { ...given, answer: undefined } : given
    if (!message.isKept) return await (this.#isFull() ? this.#drop(message) : this.#hold(message))
    const place = this.#line.enter(message.path.slice(1, 3).join('/'))
    const holding = this.#hold(message, place)
    await (message.answer === undefined ? holding : this.#untilInTheWay(holding, place))
  }

  #isFull(): boolean {
    return this.#held >= heldMax || this.#heldBytes >= heldBytesMax
  }

  /** A request cannot become mail. If it holds up others, the broker may forget it while it goes on. */
  async #untilInTheWay(answering: Promise<void>, place: Place): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const watch = () => {
      if (this.#isClosed) return
      if (place.holdsOthers() && !this.#isFull()) resolve()
      else timer = this.#clock.setTimer(peerRetryMs, watch)
    }
    let timer = this.#clock.setTimer(peerRetryMs, watch)
    await Promise.race([answering, promise]).finally(() => timer.cancel())
  }

  async #hold(message: BusMessage, place?: Place): Promise<void> {
    this.#held += 1
    this.#heldBytes += message.payload.length
    try {
      await this.#pass(message, place)
    } catch (error) {
      if (this.#isClosed || codeOf(error) === 'FABRIC_CLOSED') throw error
      await this.#refuse(message, explain(error))
    } finally {
      this.#held -= 1
      this.#heldBytes -= message.payload.length
    }
  }

  health(): HealthLine[] {
    const says = `messages on their way to peers: ${this.#held}`
    const figures = { held_messages: this.#held, held_bytes: this.#heldBytes }
    return [{ check: 'held', state: 'ok', says, figures }, ...this.#state.health()]
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#lanes[Symbol.dispose]()
    if (this.#held > 0) this.#logger.log('warn', 'bridge-closed-early', { messages: this.#held })
  }

  async #pass({ path, payload, answer }: BusMessage, place?: Place): Promise<void> {
    if (path[1] === 'publish') return await this.#crossing.publish(path.slice(2).join('/'), payload)
    const [, , to = '', type = '', ...rest] = path
    if (to === '' || type === '' || rest.length > 0) {
      const form = [path[0], 'to', 'PEER', 'TYPE'].join(this.#separator)
      throw bridgeError(`the address of a message has the form ${form}`)
    }
    if (answer === undefined) await this.#lanes.send(to, type, payload, place)
    else await answer({ payload: await this.#crossing.request(to, type, payload) })
  }

  async #drop(message: BusMessage): Promise<void> {
    const says = 'slow consumer: peers are too far behind, so the bridge drops messages'
    const mend = 'publish more slowly, or with MQTT and QoS 1, which lets the broker hold them back'
    this.#state.lose('dropped', 'bridge-dropped', says, mend)
    if (message.answer !== undefined) await this.#refuse(message, says)
  }

  async #refuse({ path, answer }: BusMessage, reason: string): Promise<void> {
    const [to, error] = [plainText(path.join(this.#separator)), plainText(reason)]
    if (answer === undefined) {
      const mend = 'correct the cause, and publish the message again'
      const says = `a message for ${to} was given up: ${error}`
      return this.#state.lose('given-up', 'bridge-refused', says, mend)
    }
    this.#logger.log('debug', 'bridge-refused', { to, error })
    try {
      await answer({ error })
    } catch (cause) {
      this.#logger.log('warn', 'bridge-answer-failed', { to, error: describeError(cause) })
    }
  }
}
