// The state of one group in an attached program. A channel brings its events, and the state is read
// again before the listeners get each of them, so that they find the properties up to date.

import { GroupError } from '../../errors.ts'
import { Listeners } from '../../listeners.ts'
import type { GroupEvent } from '../../membership/group-event.ts'
import type { Ballot, BallotEvent } from '../../votes/ballots.ts'
import type { DoorGroupEvent, DoorGroupState } from '../door-protocol.ts'
import type { GroupClient } from './group-client.ts'

export class GroupMirror {
  readonly id: string
  /** Resolves when no further event can be missed, and `state` is set. */
  readonly ready: Promise<void>
  readonly listeners: Listeners<GroupEvent>
  readonly ballotListeners: Listeners<BallotEvent>
  readonly #client: GroupClient
  readonly #channel: ReturnType<GroupClient['keep']>
  readonly #closing = new AbortController()
  /** The events of ballots that have been reported, by their names. */
  readonly #reported = new Set<string>()
  #state: DoorGroupState | undefined

  /** `closed` is called once, when the agent has forgotten the group. */
  constructor(client: GroupClient, id: string, closed: () => void) {
    this.id = id
    this.#client = client
    this.listeners = new Listeners(client.door.logger)
    this.ballotListeners = new Listeners(client.door.logger)
    this.#closing.signal.addEventListener('abort', closed)
    this.#channel = client.keep(`the group ${id}`, async (methods, signal) => {
      try {
        const events = await methods.follow('group-watch', { group: id }, signal)
        const { ballots } = await methods.call('group-ballots', { group: id }, signal)
        const before = this.#state
        this.#state = await methods.call('group-state', { group: id }, signal)
        if (before !== undefined && before.authenticator !== this.#state.authenticator)
          client.door.logger.log('warn', 'group-events-missed', { group: id })
        return {
          ended: this.#serve(
            ballots.flatMap((one) => this.#eventsOf(one)),
            events,
          ),
        }
      } catch (error) {
        if (Object(error).code === 'GROUP_UNKNOWN') this.close()
        throw error
      }
    })
    this.ready = this.#channel.ready.then(
      () => {
        if (this.#state === undefined)
          throw new GroupError(
            'GROUP_UNKNOWN',
            `the group ${id} was forgotten, or its agent closed`,
          )
      },
      (error: unknown) => {
        this.close()
        throw error
      },
    )
  }

  get state(): DoorGroupState {
    return this.#state as DoorGroupState
  }

  /** Aborts when the agent has forgotten the group. */
  get closeSignal(): AbortSignal {
    return this.#closing.signal
  }

  /** The agent answers in the order of the calls, so the state never goes back. */
  async refresh(): Promise<DoorGroupState> {
    await this.#client.send(async (methods) => {
      this.#state = await methods.call('group-state', { group: this.id })
    })
    return this.state
  }

  close(): void {
    this.#closing.abort()
    this.#channel[Symbol.dispose]()
  }

  /** Returns the events that have led to a ballot. An agent gets none for its own proposal. */
  #eventsOf(ballot: Ballot): BallotEvent[] {
    const proposed = ballot.proposal.by === this.state.agent ? [] : (['proposed'] as const)
    const decided = ballot.isDecided ? (['decided'] as const) : []
    return [...proposed, ...decided].map((kind) => ({ kind, ballot }))
  }

  #reportBallot(event: BallotEvent): void {
    this.#reported.add(nameOf(event))
    this.ballotListeners.tell({ ...event, ballot: wholeBallot(event.ballot) })
  }

  /** `past` has the events of all ballots so far. The listeners get those that they have missed. */
  async #serve(past: readonly BallotEvent[], events: AsyncIterable<DoorGroupEvent>): Promise<void> {
    const missed = past.filter((event) => !this.#reported.has(nameOf(event)))
    const early = new Set(missed.map(nameOf))
    for (const event of missed) this.#reportBallot(event)
    for await (const event of events) {
      if ('ballot' in event) {
        if (!early.delete(nameOf(event))) this.#reportBallot(event)
        continue
      }
      // The event has happened, even if the agent or the group has gone since.
      await this.refresh().catch(() => {})
      if (event.kind === 'epoch') this.listeners.tell({ ...event, epoch: BigInt(event.epoch) })
      else if (event.kind !== 'rejoined') this.listeners.tell(event)
    }
  }
}

/** A call leaves out a `winner` that is undefined. */
export function wholeBallot(ballot: Ballot): Ballot {
  return { ...ballot, outcome: { ...ballot.outcome, winner: ballot.outcome.winner } }
}

function nameOf({ kind, ballot }: BallotEvent): string {
  return `${kind} ${ballot.proposal.id}`
}
