// One member of a DAG: a pure state machine, as those of Raft and PBFT. Members publish vertices, each of which claims a place and
// builds on others that were decided before. They agree on one vertex for each place, without a leader and without an order among
// different keys.

import type { PbftKeys } from '../pbft/signer.ts'
import type { NodeId } from '../raft/membership.ts'
import { Authors, accusedOf } from './authors.ts'
import { CatchUp } from './catch-up.ts'
import { Contests } from './contests.ts'
import { Decisions } from './decisions.ts'
import { type DagRule, Intake, isWellFormed } from './intake.ts'
import { newsMax, openOfAuthorMax } from './limits.ts'
import type {
  Ballot,
  DagFault,
  DagMessage,
  DagMessageOf,
  DagRecord,
  DagVote,
  Decided,
  Vertex,
  VertexId,
} from './messages.ts'
import { checkDagOptions, type DagOptions, dagDefaults } from './options.ts'
import { DagOutput, type DagReady } from './output.ts'
import { OwnClaims } from './own-claims.ts'
import { Questions } from './questions.ts'
import { Rounds } from './rounds.ts'
import { Samples } from './samples.ts'
import { DagSigner } from './signer.ts'

export interface DagParts {
  readonly id: NodeId
  /** Signatures count in the DAG of this name only. */
  readonly name: string
  /** The same on all members, in the same order. */
  readonly members: readonly NodeId[]
  readonly keys: PbftKeys
  readonly rule: DagRule
  /** What was on the disk. */
  readonly records: Iterable<DagRecord>
  readonly options?: Partial<DagOptions> | undefined
  /** Returns a number from 0 up to but not including 1. */
  random(): number
}

export class DagNode {
  readonly #id: NodeId
  readonly #signer: DagSigner
  readonly #out = new DagOutput()
  readonly #authors = new Authors()
  readonly #decisions: Decisions
  readonly #contests: Contests
  readonly #questions: Questions
  readonly #catchUp: CatchUp
  readonly #intake: Intake
  readonly #own: OwnClaims
  readonly #options: DagOptions
  #sequence = 0
  #now = 0

  constructor(parts: DagParts) {
    const { id, members, rule, random } = parts
    const options = { ...dagDefaults, ...parts.options }
    checkDagOptions(options)
    this.#id = id
    this.#options = options
    const signer = new DagSigner(parts)
    const decisions = new Decisions(members.length)
    const authors = this.#authors
    const out = this.#out
    const questions = new Questions({ id, out, decisions, contests: () => contests })
    const ask = (vertex: VertexId, from: NodeId) => questions.ask(vertex, from)
    const contests = new Contests({
      id,
      members,
      options,
      random,
      ask,
      vote: (ballot) => this.#vote(ballot),
      keep: (vertex) => out.save({ kind: 'vertex', vertex }),
      lock: (proof) => out.save({ kind: 'proof', proof }),
      promise: (message) => out.promise(message),
      send: (message, to) => out.send(message, to),
    })
    const tell = (to: NodeId, decided: Decided) => questions.tell(to, decided)
    const idOf = (vertex: Vertex) => signer.idOf(vertex)
    const own = new OwnClaims({ id, members, random, out, idOf })
    this.#own = own
    this.#signer = signer
    this.#decisions = decisions
    this.#contests = contests
    this.#questions = questions
    this.#intake = new Intake({ signer, out, authors, decisions, contests, own, rule, ask, tell })
    this.#catchUp = new CatchUp({ id, members, random, decisions, out })
    for (const record of parts.records) this.#restore(record)
    this.#catchUp.askOne()
  }

  /** How many places are undecided. */
  get open(): number {
    return this.#contests.size
  }

  /** The members against which there is proof. */
  get liars(): readonly NodeId[] {
    return [...this.#authors.evidence].map(accusedOf)
  }

  /** The latest decided version of a key. */
  decided(key: string): Decided | undefined {
    return this.#decisions.get(key)
  }

  /** The latest decided versions of all keys. */
  all(): Iterable<Decided> {
    return this.#decisions.all()
  }

  idOf(vertex: Vertex): VertexId {
    return this.#signer.idOf(vertex)
  }

  /** Asks all members what they know. */
  refresh(): void {
    this.#catchUp.askAll()
  }

  /** The vertex of this member that is in progress for the next version of a key. */
  claimed(key: string): Vertex | undefined {
    return this.#own.at({ key, version: this.#decisions.versionOf(key) + 1 })
  }

  /**
   * Claims the next version of a key. `after` names other vertices on which the claim depends; they have to be decided. Returns
   * the vertex, or why there can be none.
   */
  propose(key: string, value: Uint8Array, after: readonly VertexId[] = []): Vertex | DagFault {
    if (this.claimed(key) !== undefined) return 'dag_place_taken'
    if (this.#own.size >= openOfAuthorMax) return 'dag_too_many'
    const before = this.#decisions.idOf(key)
    const version = this.#decisions.versionOf(key) + 1
    const parents = before === undefined ? after : [before, ...after]
    const sequence = this.#sequence + 1
    const vertex = this.#signer.vertex({ sequence, key, version, parents, value })
    if (!isWellFormed(vertex)) return 'dag_malformed'
    const judgement = this.#intake.judge(vertex)
    if (judgement !== undefined) return judgement === 'waiting' ? 'dag_parent_lost' : judgement
    this.#sequence = sequence
    this.#out.save({ kind: 'vertex', vertex })
    this.#out.promise({ kind: 'vertex', vertex })
    this.#hold(vertex)
    // Its vote is saved and sent with the vertex.
    const open = this.#contests.at(vertex)
    if (open?.voting instanceof Rounds) this.#intake.advance(open)
    return vertex
  }

  tick(): void {
    this.#now += 1
    this.#questions.tick()
    this.#decisions.tick()
    this.#contests.tick(this.#now)
    for (const open of this.#contests.all()) this.#intake.advance(open)
    const { newsTicks, repeatTicks } = this.#options
    if (this.#now % (this.#catchUp.isNew ? repeatTicks : newsTicks) === 0) this.#catchUp.askOne()
    if (this.#now % repeatTicks === 0) this.#own.askOne()
  }

  /** Takes a message that a member has sent or passed on. Returns why it was refused. */
  step(from: NodeId, message: DagMessage): DagFault | undefined {
    if (!this.#signer.isMember(from)) return 'dag_author_unknown'
    switch (message.kind) {
      case 'vertex':
        return this.#intake.vertex(from, message.vertex)
      case 'vote':
        return this.#intake.vote(from, message.vote)
      case 'proof':
        return this.#intake.proof(message.proof)
      case 'decided':
        return this.#intake.decided(message.decided)
      case 'evidence':
        return this.#intake.evidence(message.evidence)
      case 'ask':
        return this.#questions.answer(from, message.id)
      case 'ask-place':
        return this.#questions.answerPlace(from, message)
      case 'ask-news':
        if (!this.#questions.mayAnswer(from, newsMax)) return 'dag_too_many'
        this.#catchUp.answer(from, message)
        return undefined
      case 'news':
        return this.#takeNews(from, message)
      case 'poll':
        return this.#questions.poll(from, message)
      case 'answer':
        return this.#takeAnswer(from, message)
    }
  }

  get hasReady(): boolean {
    return !this.#out.isEmpty
  }

  ready(): DagReady {
    return this.#out.take()
  }

  /** Call this when the records are on the disk, in the order in which `ready` has returned them. */
  saved({ afterSave }: DagReady): void {
    for (const { message } of afterSave) {
      const place = message.kind === 'vote' ? message.vote : undefined
      const open = this.#contests.at(place ?? (message as DagMessageOf<'vertex'>).vertex)
      if (open === undefined) continue
      if (message.kind === 'vote') this.#intake.count(open, message.vote)
      else this.#intake.advance(open)
    }
  }

  /** All that has to be on the disk, for a shell that replaces earlier records by these. */
  *records(): Generator<DagRecord> {
    yield { kind: 'sequence', upTo: this.#sequence }
    for (const evidence of this.#authors.evidence) yield { kind: 'evidence', evidence }
    for (const decided of this.#decisions.all()) yield { kind: 'decided', decided }
    for (const { contest, voting } of this.#contests.all()) {
      for (const vertex of contest.kept) yield { kind: 'vertex', vertex }
      if (voting instanceof Rounds && voting.lock !== undefined)
        yield { kind: 'proof', proof: voting.lock }
      for (const vote of Object.values(contest.own)) yield { kind: 'vote', vote }
    }
  }

  #restore(record: DagRecord): void {
    switch (record.kind) {
      case 'sequence':
        this.#sequence = Math.max(this.#sequence, record.upTo)
        return
      case 'evidence':
        this.#authors.convict(record.evidence)
        return
      case 'decided': {
        const { vertex } = record.decided
        this.#noteSequence(vertex)
        this.#own.settle(record.decided)
        this.#contests.close(vertex)
        this.#decisions.take(this.idOf(vertex), record.decided)
        return
      }
      case 'vertex':
        this.#noteSequence(record.vertex)
        if (!this.#isDecided(record.vertex)) this.#hold(record.vertex)
        return
      case 'proof':
        if (!this.#isDecided(record.proof))
          this.#contests.begin(record.proof).voting.restore(record)
        return
      case 'vote':
        if (!this.#isDecided(record.vote)) this.#restoreVote(record.vote)
        return
    }
  }

  #restoreVote(vote: DagVote): void {
    const { contest, voting } = this.#contests.begin(vote)
    contest.own[vote.kind] = vote
    contest.takeVote(vote)
    voting.restore({ vote })
  }

  #noteSequence({ author, sequence }: Vertex): void {
    if (author === this.#id) this.#sequence = Math.max(this.#sequence, sequence)
  }

  #isDecided({ key, version }: { readonly key: string; readonly version: number }): boolean {
    return this.#decisions.versionOf(key) >= version
  }

  /** Takes a vertex that is, or will be, on the own disk. */
  #hold(vertex: Vertex): void {
    const id = this.idOf(vertex)
    this.#authors.take(vertex)
    if (vertex.author === this.#id) this.#own.add(vertex)
    this.#contests.add(id, vertex, true).contest.restore(vertex, id)
  }

  #vote(ballot: Ballot): DagVote {
    const vote = this.#signer.vote(ballot)
    this.#out.save({ kind: 'vote', vote })
    this.#out.promise({ kind: 'vote', vote })
    return vote
  }

  #takeNews(from: NodeId, message: DagMessageOf<'news'>): DagFault | undefined {
    for (const decided of message.decided) {
      const fault = this.#intake.decided(decided)
      if (fault !== undefined) return fault
    }
    this.#catchUp.heard(from, message)
    return undefined
  }

  #takeAnswer(from: NodeId, message: DagMessageOf<'answer'>): DagFault | undefined {
    const open = this.#contests.at(message)
    if (!(open?.voting instanceof Samples)) return undefined
    const isAsked = open.voting.take(from, message.number, message.vertex)
    if (isAsked) this.#intake.advance(open)
    return isAsked ? undefined : 'dag_unasked'
  }
}
