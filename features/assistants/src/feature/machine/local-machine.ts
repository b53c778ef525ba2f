// This machine: the assistants that share its agent, and the person who owns it. It
// exists while the agent runs, and from the first time on that an assistant has joined here.

import { type Clock, describeError, type Logger, type Random, type Tracer } from '@myelin/base'
import type { Agent, Fabric } from '@myelin/fabric'
import type { Guard, PeerDecision } from '@myelin/guard'
import { type AgentId, type EnvelopeSigner, parseAgentId, publicKeyOf } from '@myelin/identity'
import type { Assistant } from '../../assistant.ts'
import { checkNewcomer } from '../../calls.ts'
import { authorOf, projectFields, stateAssistant } from '../../credentials.ts'
import { plainLine } from '../../plain-text.ts'
import { isBareName, isSameProject } from '../../project-key.ts'
import type { Machine, RosterEntry } from '../../roster.ts'
import { Directory } from '../directory/directory.ts'
import { admissionOf } from '../directory/machine-admission.ts'
import { RosterExchange } from '../directory/roster-exchange.ts'
import { MachineLeases, type MachineLeasesParts } from '../leases/machine-leases.ts'
import { LetterPost } from '../letters/letter-post.ts'
import { ProjectReader } from '../project/project-reader.ts'
import { Workplace } from '../project/workplace.ts'
import type { AssistantRow, MachineDatabase } from '../storage/machine-database.ts'
import type { MachineKeys } from '../storage/machine-keys.ts'
import type { Ownership } from '../team/ownership.ts'
import type { Team } from '../team/team.ts'
import { type Arrival, AssistantNames } from './assistant-names.ts'
import { LocalAssistant } from './local-assistant.ts'
import { LocalOwner } from './local-owner.ts'

export interface LocalMachineParts extends Pick<MachineLeasesParts, 'cluster'> {
  readonly agent: Pick<Fabric, 'mayTrace'> &
    Pick<
      Agent,
      'id' | 'name' | 'types' | 'handle' | 'send' | 'request' | 'topics' | 'sessions' | 'peers'
    >
  /** Signs as the agent. */
  readonly signer: EnvelopeSigner
  readonly keys: MachineKeys
  readonly ownership: Ownership
  readonly team: Team
  readonly database: MachineDatabase
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly tracer: Tracer
  readonly access: {
    readonly judge: { of(agent: AgentId): PeerDecision }
    readonly guard: Pick<Guard, 'watch'>
  }
  isPresent(agent: AgentId): boolean
  /** Makes the agent known to the mesh again, so that others find the new assistant. */
  announce(): void
}

type Seat = Pick<AssistantRow, 'name' | 'client'>

/** Letters that are done are kept this long. */
const keptMs = 90 * 86_400_000

export class LocalMachine implements AsyncDisposable {
  readonly owner: LocalOwner
  readonly leases: MachineLeases
  readonly #parts: LocalMachineParts
  readonly #directory: Directory
  readonly #post: LetterPost
  readonly #assistants = new Map<AgentId, LocalAssistant>()
  readonly #opened = new DisposableStack()
  readonly #rosters: RosterExchange
  readonly #names: AssistantNames
  readonly #projects: ProjectReader

  private constructor(parts: LocalMachineParts) {
    this.#parts = parts
    const { access, agent, keys } = parts
    this.#names = new AssistantNames(parts.database, parts.clock)
    this.#projects = this.#opened.use(new ProjectReader(agent.id, parts.clock))
    const owner = keys.owner.agent
    const changed = () => this.#changed()
    this.#directory = new Directory({
      ...parts,
      self: agent.id,
      owner,
      own: () => this.#here(),
      admission: (id) => admissionOf(access.judge.of(id)),
      mayBelongTo: (id, whose) => parts.team.links.admits(id, whose),
    })
    const directory = this.#directory
    this.#post = new LetterPost({
      ...parts,
      directory,
      owner,
      isJoining: (id) =>
        !parts.team.links.admits(id, undefined) && admissionOf(access.judge.of(id)) === 'admitted',
      changed: (box) => this.#notify(box),
    })
    const hasDoubtedColleagues = () =>
      parts.team.colleagues().some(({ standing }) => standing === 'doubted')
    const tell = () => this.#rosters.tellNow()
    this.leases = new MachineLeases({ ...parts, directory, changed, tell, hasDoubtedColleagues })
    this.#rosters = new RosterExchange({
      ...parts,
      directory,
      own: () => this.#here(),
      leases: () => this.leases.keeper.own(),
      review: () => this.#review(),
      heard: () => this.owner.changed(),
    })
    this.owner = new LocalOwner({
      ...parts,
      directory,
      key: keys.owner,
      machine: agent.name,
      host: agent.id,
      post: this.#post,
      leases: this.leases,
      writerOf: (assistant) => this.#writerOf(assistant),
      arrived: (box) => this.#notify(box),
      decided: () => this.#review({ isDecided: true }),
    })
  }

  static async open(parts: LocalMachineParts): Promise<LocalMachine> {
    const { clock, database } = parts
    let machine: LocalMachine | undefined
    try {
      database.repair(clock.wallMs())
      machine = new LocalMachine(parts)
      machine.#listen()
      return machine
    } catch (error) {
      // The file must be free for the next attempt.
      await machine?.[Symbol.asyncDispose]()
      database[Symbol.dispose]()
      throw error
    }
  }

  /** Gives an assistant its place. Dispose it when the program of the assistant ends. */
  async join(newcomer: Arrival): Promise<Assistant> {
    checkNewcomer(newcomer)
    const workplace = await Workplace.open(this.#projects, newcomer)
    // Another program may join while the statement of this one is signed.
    const name = this.#names.take(newcomer, workplace)
    try {
      const seat = { name, client: plainLine(newcomer.client) }
      return await this.#place(seat, workplace, newcomer.isGuest ?? false)
    } catch (error) {
      this.#names.giveBack(name)
      throw error
    }
  }

  /** Ends the assistants and leases of a removed machine. Returns a note if there was anything of it. */
  forget(host: AgentId, { mayEnd }: { readonly mayEnd: boolean }): string | undefined {
    const { database, clock } = this.#parts
    const reason = 'its machine was removed'
    const letters = mayEnd ? database.letters.refusePending(host, reason, clock.wallMs()) : 0
    this.#review({ isDecided: true })
    if (!this.#directory.takeDismissal(host) && letters === 0) return undefined
    return `its assistants and leases are gone; waiting letters that were refused: ${letters}`
  }

  /** Sends the assistants away, and tells the other machines that there are none. */
  async end(): Promise<void> {
    const { database } = this.#parts
    for (const assistant of [...this.#assistants.values()]) await assistant[Symbol.asyncDispose]()
    for (const { id } of database.assistants()) database.forgetAssistant(id)
    this.#directory.changed()
    await this.#rosters.tellNow()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const assistant of [...this.#assistants.values()]) await assistant[Symbol.asyncDispose]()
    this.#rosters[Symbol.dispose]()
    this.#opened.dispose()
    this.owner[Symbol.dispose]()
    this.#parts.keys[Symbol.dispose]()
    this.#parts.database[Symbol.dispose]()
  }

  /** States who an assistant is, and stores it. Its leases follow a new key of its project. */
  async #seat({ name, client }: Seat, project: string): Promise<AssistantRow> {
    const { clock, database, keys, random, signer } = this.#parts
    const key = keys.ofAssistant(name)
    const nowMs = clock.wallMs()
    const known = database.assistant({ id: key.agent })
    const isSame = known?.client === client && known.project === project
    const claim = { name, client, ...(project === '' ? {} : { project }) }
    const statement = isSame
      ? known.statement
      : await stateAssistant(claim, { signer, about: key.agent, nowMs, random })
    const { promptedMs, task } = known ?? { promptedMs: 0, task: '' }
    const row: AssistantRow = {
      id: key.agent,
      name,
      client,
      project,
      statement,
      seenMs: nowMs,
      promptedMs,
      task,
    }
    database.change(() => {
      database.putAssistant(row)
      if (known !== undefined && !isBareName(project) && isSameProject(known.project, project))
        database.moveLeases(row.id, known.project, project)
    })
    return row
  }

  async #place(seat: Seat, workplace: Workplace, isGuest: boolean): Promise<Assistant> {
    const { agent, clock, database, keys, logger, tracer } = this.#parts
    const { name } = seat
    const assistant = new LocalAssistant({
      row: await this.#seat(seat, workplace.key),
      key: keys.ofAssistant(name),
      workplace,
      machine: agent.name,
      owner: this.#parts.ownership,
      host: agent.id,
      database,
      directory: this.#directory,
      post: this.#post,
      leases: this.leases,
      clock,
      tracer,
      changed: () => this.#changed(),
      closed: (closed) => this.#leave(closed, { name, isGuest }),
    })
    this.#assistants.set(assistant.id, assistant)
    workplace.changed = async () => {
      if (this.#assistants.get(assistant.id) !== assistant) return
      await this.#seat(seat, workplace.key)
      this.#changed()
    }
    workplace.complete().catch((error: unknown) => {
      logger.log('error', 'assistants-fault', { reason: describeError(error) })
    })
    this.#parts.announce()
    this.#changed()
    return assistant
  }

  #listen(): void {
    const { access, agent, clock, database } = this.#parts
    for (const { id, name, statement: assistant } of database.assistants()) {
      const credentials = { machine: this.#parts.ownership.statement, assistant }
      const author = parseAgentId(id).ok
        ? authorOf(publicKeyOf(id), agent.id, credentials)
        : undefined
      if (!author?.ok || author.value.name !== name)
        database.aside.move('seat', { name }, 'its statement does not prove it')
    }
    database.letters.forget(clock.wallMs() - keptMs)
    this.#review({ isDecided: true })
    this.#opened.use(this.#post.open())
    this.#opened.use(this.leases.keeper.open())
    this.#rosters.open()
    let isPlanned = false
    const reviewSoon = (isGain: boolean) => {
      if (isGain || isPlanned) return
      isPlanned = true
      clock.defer(() => {
        isPlanned = false
        this.#attempt(() => this.#review())
      })
    }
    this.#opened.use(access.guard.watch(reviewSoon))
  }

  /** What belongs to a removed machine or a refused owner leaves, and an accepted one's counts. */
  #review({ isDecided = false } = {}): void {
    const { database, clock } = this.#parts
    const directory = this.#directory
    const hasChanged = directory.review()
    const removed = database.letters.heldHosts().filter((host) => !directory.isAdmitted(host))
    if (!hasChanged && !isDecided && removed.length === 0) return
    for (const host of removed)
      database.letters.refuseHeld(host, 'its machine is not trusted', clock.wallMs())
    database.forgetWaitingOwners()
    this.leases.keeper.sweep()
    this.#changed()
  }

  /** For work that no caller waits for, so that a fault of the disk does not end the process. */
  #attempt(work: () => void): void {
    if (this.#opened.disposed) return
    try {
      work()
    } catch (error) {
      this.#parts.logger.log('error', 'assistants-fault', { reason: describeError(error) })
    }
  }

  #changed(): void {
    this.#directory.changed()
    this.owner.changed()
    this.#rosters.changed()
  }

  #notify(box: AgentId): void {
    this.#assistants.get(box)?.notify()
    this.owner.changed()
  }

  /** This machine, as the directory lists it. */
  #here(): Machine {
    const { agent, database, keys } = this.#parts
    const owner = keys.owner.agent
    const place = {
      host: agent.id,
      machine: agent.name,
      owner,
      ownerName: this.#parts.ownership.name,
    }
    const assistants = database
      .assistants()
      .map(({ id, name, statement, seenMs, ...row }): RosterEntry => {
        const [client, project] = [plainLine(row.client), projectFields(row.project)]
        return {
          id,
          statement,
          presence: this.#assistants.get(id)?.presence ?? 'away',
          task: row.task,
          seenMs: this.#assistants.get(id)?.calledMs ?? seenMs,
          unread: database.letters.unread(id).count,
          author: { ...place, id, name, client, ...project, isHuman: false },
        }
      })
    return { ...place, assistants, leases: [] }
  }

  #leave(assistant: LocalAssistant, { name, isGuest }: { name: string; isGuest: boolean }): void {
    const { database, clock } = this.#parts
    this.#assistants.delete(assistant.id)
    this.#names.giveBack(name)
    this.#attempt(() => {
      if (isGuest) database.forgetAssistant(assistant.id)
      else database.noteAssistant(assistant.id, { seenMs: clock.wallMs(), task: '' })
      this.#changed()
      if (isGuest) this.leases.keeper.sweep()
    })
  }

  #writerOf(assistant: AgentId) {
    const row = this.#parts.database.assistant({ id: assistant })
    if (row === undefined) return undefined
    const credentials = { machine: this.#parts.ownership.statement, assistant: row.statement }
    return {
      key: this.#parts.keys.ofAssistant(row.name),
      credentials,
      promptedMs: row.promptedMs,
    }
  }
}
