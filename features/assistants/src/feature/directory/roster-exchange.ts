// Tells other machines about the assistants here, and takes what they tell. Machines that count get
// the roster. Other admitted peers get a card, with which they can write a first letter: the name of
// this machine, the key of its owner, and the names that assistants were given.

import {
  type Clock,
  describeError,
  type Logger,
  type Random,
  RecentMap,
  type Timer,
} from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { AgentId, EnvelopeSigner } from '@myelin/identity'
import { suggestName } from '../../address.ts'
import { stateAssistant, stateMachine } from '../../credentials.ts'
import type { Lease } from '../../leases.ts'
import { leasesToldMax, rosterEntriesMax, strangerEntriesMax } from '../../limits.ts'
import {
  type Machine,
  type Roster,
  type RosterEntry,
  rosterType,
  rosterTypeName,
  undisclosed,
  writeRoster,
} from '../../roster.ts'
import { registerOnce } from '../own-types.ts'
import type { MachineKeys } from '../storage/machine-keys.ts'
import type { Directory } from './directory.ts'

export interface RosterExchangeParts {
  readonly agent: Pick<Agent, 'id' | 'name' | 'types' | 'topics' | 'sessions' | 'peers'>
  /** Signs as the agent. */
  readonly signer: EnvelopeSigner
  readonly keys: MachineKeys
  /** The statement of the machine's owner, which changes with the owner's name. */
  readonly ownership: { readonly statement: Uint8Array }
  readonly directory: Directory
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** This machine. */
  own(): Machine
  /** The leases that this machine keeps, the most important first. */
  leases(): readonly Lease[]
  /** Called before anything is told, so that a machine that has lost the right to it gets nothing. */
  review(): void
  /** Called when a roster has arrived, or a peer has come or gone. */
  heard(): void
}

/** Machines with assistants subscribe to this topic. */
const rosterTopic = 'myelin/assistants'
/** Changes within this time are published together. */
const publishMs = 200
/**
 * A machine that subscribes a moment later has missed the roster. So it is repeated, after a second
 * at first and then less and less often.
 */
const repeatFirstMs = 1000
const repeatMaxMs = 60_000

export class RosterExchange implements Disposable {
  readonly #parts: RosterExchangeParts
  readonly #opened = new DisposableStack()
  /** The statements of cards, by what they are about. */
  readonly #stated = new RecentMap<AgentId, Uint8Array>(2 * strangerEntriesMax)
  #publishing: Timer | undefined
  #repeating: Timer | undefined
  #repeatMs = repeatFirstMs
  #isShortened = false

  constructor(parts: RosterExchangeParts) {
    this.#parts = parts
  }

  open(): void {
    const { agent, directory, logger, heard } = this.#parts
    registerOnce(agent, rosterType)
    this.#opened.use(
      agent.topics.subscribe<Roster>(rosterTopic, ({ from, payload, type }) => {
        if (type !== rosterTypeName) return
        const outcome = directory.take(from, payload)
        if (outcome === 'refused') return logger.log('warn', 'roster-refused', { agent: from })
        if (outcome === 'new') this.changed()
        heard()
      }),
    )
    this.#opened.use(
      agent.sessions.watch((event) => {
        if (event.kind === 'connected') void this.#greet(event.peer.agent)
        if (event.kind === 'connected' || event.kind === 'disconnected') heard()
      }),
    )
    this.changed()
  }

  /** Publishes soon. */
  changed(): void {
    if (this.#opened.disposed) return
    this.#repeatMs = repeatFirstMs
    this.#publishing ??= this.#parts.clock.setTimer(publishMs, () => {
      this.#publishing = undefined
      this.#publish()
    })
  }

  /** Publishes at once. Machines that are away learn nothing. */
  async tellNow(): Promise<void> {
    await Promise.allSettled([this.#tell('roster'), this.#tell('card')])
  }

  [Symbol.dispose](): void {
    this.#publishing?.cancel()
    this.#repeating?.cancel()
    this.#opened.dispose()
  }

  /** A peer has told its topics when it answers. */
  async #greet(peer: AgentId): Promise<void> {
    await this.#parts.agent.sessions.ping(peer).catch(() => {})
    this.changed()
  }

  #publish(): void {
    const { clock, logger } = this.#parts
    this.#repeating?.cancel()
    this.#repeating = clock.setTimer(this.#repeatMs, () => this.#publish())
    this.#repeatMs = Math.min(repeatMaxMs, this.#repeatMs * 4)
    for (const share of ['roster', 'card'] as const)
      this.#tell(share).catch((error: unknown) => {
        if (!this.#opened.disposed)
          logger.log('warn', 'roster-lost', { reason: describeError(error) })
      })
  }

  async #tell(share: 'roster' | 'card'): Promise<void> {
    const { agent, directory, review } = this.#parts
    if (share === 'roster') review()
    const isFor = (peer: AgentId) => directory.shareOf(peer) === share
    if (!agent.peers().some((peer) => isFor(peer.agent))) return
    const told = share === 'roster' ? this.#roster() : await this.#card()
    await agent.topics.publish(rosterTopic, told, {
      type: rosterTypeName,
      ifUnheard: 'ignore',
      isFor,
    })
  }

  #roster(): Roster {
    const { ownership, logger } = this.#parts
    const [assistants, leases] = [this.#assistants(), this.#parts.leases()]
    const isShortened = assistants.length > rosterEntriesMax || leases.length > leasesToldMax
    if (isShortened && !this.#isShortened)
      logger.log('warn', 'roster-shortened', {
        assistants: assistants.length,
        leases: leases.length,
      })
    this.#isShortened = isShortened
    return writeRoster(ownership.statement, assistants, leases)
  }

  async #card(): Promise<Roster> {
    const { agent, signer, keys, clock, random } = this.#parts
    const parts = { nowMs: clock.wallMs(), random }
    const named = this.#assistants().filter((entry) => !namesItsProject(entry))
    // Their order would tell who has worked last.
    const shown = named.slice(0, strangerEntriesMax).sort((a, b) => (a.id < b.id ? -1 : 1))
    const claim = { machine: agent.name, owner: undisclosed }
    const machine = await this.#state(agent.id, (about) =>
      stateMachine(claim, { ...parts, signer: keys.owner, about }),
    )
    const assistants = []
    for (const { id, author } of shown) {
      const statement = await this.#state(id, (about) =>
        stateAssistant({ name: author.name, client: undisclosed }, { ...parts, signer, about }),
      )
      assistants.push({ id, statement, presence: 'idle', seenMs: 0, unread: 0 } as const)
    }
    return writeRoster(machine, assistants, [])
  }

  async #state(about: AgentId, sign: (about: AgentId) => Promise<Uint8Array>): Promise<Uint8Array> {
    const statement = this.#stated.peek(about) ?? (await sign(about))
    return this.#stated.take(about, () => statement)
  }

  /** If not all fit a roster, those that run or were here last are told. */
  #assistants(): readonly RosterEntry[] {
    const { assistants } = this.#parts.own()
    if (assistants.length <= strangerEntriesMax) return assistants
    const isAway = ({ presence }: RosterEntry) => Number(presence === 'away')
    return assistants.toSorted((a, b) => isAway(a) - isAway(b) || b.seenMs - a.seenMs)
  }
}

/** An assistant that was given no name is called after its project. */
function namesItsProject({ author: { name, client, project } }: RosterEntry): boolean {
  if (project === '') return false
  // It may be called after a worktree or a subfolder.
  if (name.startsWith(`${suggestName(client)}-`)) return true
  // A name that has got a number may have lost its end.
  const suggested = suggestName(client, project)
  const stem = name.replace(/-\d+$/, '')
  return name === suggested || (stem.length > client.length && suggested.startsWith(stem))
}
