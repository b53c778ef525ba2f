// A register of names and budgets, which its members keep together: a member takes names, spends from budgets, and shows others what
// was decided.

import {
  type Clock,
  isBytes,
  type Logger,
  type Random,
  sleep,
  type Timer,
  utf8Length,
} from '@myelin/base'
import {
  type Budget,
  type ClaimOptions,
  ConsensusError,
  DagReplica,
  decodeBudget,
  encodeBudget,
  encodeOwner,
  type HoldingKind,
  keyOf,
  memoryStorage,
  type StoredDecision,
  type Vertex,
} from '@myelin/consensus'
import { type ClusterKind, ReplicaFiles } from '@myelin/engines/replicas'
import type { Fabric } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import type { AgentId, AgentKeys } from '@myelin/identity'
import { type ClaimProof, claimProof, memberKeys, registerName } from '../claim-proof.ts'
import { type Handover, signHandover } from '../handover.ts'
import { agreementKey, disputed, Heritage, type Inherited } from '../heritage.ts'
import { type BudgetHolding, type Holding, holdingOf, type NameHolding } from '../holding.ts'
import { hybridChecks, hybridSigner } from '../hybrid-keys.ts'
import { ClaimNetwork, type ClaimNetworkParts } from './claim-network.ts'
import { unagreedText } from './joined-registers.ts'
import { KeyMemory } from './known-keys.ts'

/** Bytes of a key and of a note, as the members accept them. */
const textBytesMax = 255
/** A small register asks all members this often, in ms, to know who is there. A larger one asks one at a time. */
const rollMs = 3000
const rollMembersMax = 16

export interface ClaimRegisterParts extends Pick<ClaimNetworkParts, 'mesh'> {
  readonly agent: ClaimNetworkParts['agent'] & Pick<Fabric, 'sessionsWith'>
  /** With `successors`, the member only reads its log, and sends nothing. */
  readonly kind: ClusterKind
  readonly inherited: readonly Inherited[]
  /** Where the votes are kept. Undefined keeps them in memory. */
  readonly folder: string | undefined
  readonly keys: AgentKeys
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export interface Spending extends BudgetHolding {
  /** False if too little was left. */
  readonly isSpent: boolean
}

export interface ClaimsStatus {
  readonly members: readonly AgentId[]
  /** How many claims are undecided. */
  readonly open: number
  /** Members that have contradicted themselves, which this agent can prove. */
  readonly liars: readonly AgentId[]
  /** Members that have not answered for some seconds. */
  readonly unreachable?: readonly AgentId[]
}

interface RegisterState {
  readonly replica: DagReplica
  readonly network: ClaimNetwork
  readonly known: KeyMemory | undefined
  readonly heritage: Heritage
  readonly sign: (bytes: Uint8Array) => Uint8Array
}

export class ClaimRegister implements AsyncDisposable {
  readonly kind: ClusterKind
  readonly #id: AgentId
  readonly #members: readonly AgentId[]
  readonly #clock: Clock
  readonly #replica: DagReplica
  readonly #network: ClaimNetwork
  readonly #isPostQuantum: boolean
  readonly #known: KeyMemory | undefined
  readonly #heritage: Heritage
  readonly #sign: RegisterState['sign']
  #roll: Timer | undefined
  readonly #closing = new AbortController()

  static async open(parts: ClaimRegisterParts): Promise<ClaimRegister> {
    const { agent, mesh, folder, keys, clock, random, logger, kind } = parts
    const { isPostQuantum = false } = kind
    const members = [...new Set(kind.members)].sort()
    const name = registerName(members, isPostQuantum, kind.lineage)
    const heritage = new Heritage(parts.inherited, members)
    const sign = isPostQuantum ? hybridSigner(keys) : (bytes: Uint8Array) => keys.sign(bytes)
    const isKept = isPostQuantum && folder !== undefined
    const known = isKept ? await KeyMemory.open(folder, logger) : undefined
    const network: { current?: ClaimNetwork } = {}
    const replica = await DagReplica.open({
      id: agent.id,
      name,
      members,
      clock,
      random,
      logger,
      keys: { ...(isPostQuantum ? hybridChecks(known ?? new Map()) : memberKeys), sign },
      rule: (next, before) => heritage.allows(next, before),
      storage: folder === undefined ? memoryStorage() : new ReplicaFiles(folder),
      links: {
        outageMs: (member) => agent.sessionsWith(member as AgentId)[0]?.outageMs,
        isTransferring: () => false,
      },
      transport: { send: (message, to) => kind.successors ?? network.current?.send(message, to) },
    })
    const take: ClaimNetworkParts['take'] = (from, message) => replica.receive(from, message)
    network.current = new ClaimNetwork({ agent, mesh, members, name, clock, take })
    return new ClaimRegister(parts, members, {
      replica,
      known,
      heritage,
      sign,
      network: network.current,
    })
  }

  private constructor(
    { agent, clock, kind }: ClaimRegisterParts,
    members: readonly AgentId[],
    { replica, known, network, heritage, sign }: RegisterState,
  ) {
    this.#id = agent.id
    this.#clock = clock
    this.#members = members
    this.#replica = replica
    this.#network = network
    this.#isPostQuantum = kind.isPostQuantum === true
    this.#known = known
    this.kind = kind
    this.#heritage = heritage
    this.#sign = sign
    if (members.length <= rollMembersMax) this.#rollLater()
    if (!this.isAgreed && kind.successors === undefined) void this.#seekAgreement()
  }

  /**
   * A liar can give members different handovers, and so different owners of a name. The name of a
   * successor covers what it inherits, and an honest member is in one successor only. So any decision
   * shows that no successor with another heritage can have a quorum.
   */
  get isAgreed(): boolean {
    if (this.kind.follows === undefined) return true
    return this.#replica.all()[Symbol.iterator]().next().done !== true
  }

  /** Nothing that was inherited may be told or used before this has resolved. */
  async agreed(options?: ClaimOptions): Promise<void> {
    if (this.isAgreed) return
    const key = agreementKey(this.kind.lineage)
    try {
      await this.#replica.claim(key, () => (this.isAgreed ? undefined : Uint8Array.of(1)), options)
    } catch (cause) {
      if (!(cause instanceof ConsensusError) || cause.code !== 'CONSENSUS_NO_QUORUM') throw cause
      const message = `${unagreedText}; see: myelin status`
      throw new ConsensusError(cause.code, message, { kind: cause.kind, cause })
    }
  }

  get status(): ClaimsStatus {
    const { open, liars } = this.#replica.status
    return {
      members: [...this.#members],
      open,
      liars: liars as AgentId[],
      unreachable: this.#network.unreachable,
    }
  }

  get unheard(): readonly AgentId[] {
    return this.#network.unheard
  }

  get failure(): string | undefined {
    return this.#replica.failure
  }

  /** Call it when the register is closed, and can never vote again. */
  handover(successors: readonly string[]): Handover {
    const { lineage = '' } = this.kind
    const register = { members: this.#members, isPostQuantum: this.#isPostQuantum, lineage }
    const head = { ...register, inherited: this.#heritage.rows, successors, by: this.#id }
    return signHandover(head, this.#replica.records(), this.#sign)
  }

  list(): readonly Holding[] {
    const keys = [...this.#replica.all()].map(({ vertex }) => vertex.key)
    const all = new Set([...this.#heritage.rows.map(({ key }) => key), ...keys])
    const holdings = [...all].map((key) => holdingOf(this.#latest(key) as Vertex))
    return holdings.filter((holding) => holding !== undefined)
  }

  async take(name: string, options?: ClaimOptions): Promise<AgentId> {
    const key = readName('name', name)
    let owner = this.#id
    const next = (before: Vertex | undefined) => {
      const found = ownerOf(before)
      owner = found ?? this.#id
      return found === undefined ? encodeOwner(this.#id) : undefined
    }
    // Only its owner can free a name, so a member is sure of its own.
    const mayBeOutdated = () => ownerOf(this.#latest(key)) !== this.#id
    await this.#claim(key, next, { ...options, mayBeOutdated })
    return owner
  }

  async release(name: string, options?: ClaimOptions): Promise<void> {
    await this.#claim(
      readName('name', name),
      (before) => {
        const owner = ownerOf(before)
        if (owner === undefined) return undefined
        if (owner === this.#id || !this.#members.includes(owner)) return encodeOwner('')
        throw notYours(`${name} belongs to ${owner}, which has to release it itself`)
      },
      options,
    )
  }

  async fund(name: string, total: number, options?: ClaimOptions): Promise<BudgetHolding> {
    const key = readName('budget', name)
    if (!Number.isSafeInteger(total) || total < 0)
      throw notYours('a total is a whole number from 0')
    const claimed = await this.#claim(
      key,
      (before) => {
        const budget = budgetOf(before) ?? { owner: this.#id, total, spent: 0 }
        if (budget.owner !== this.#id)
          throw notYours(`${name} belongs to ${budget.owner}, which alone can change its total`)
        if (total < budget.spent)
          throw notYours(`${budget.spent} of ${name} are spent already; the total cannot be less`)
        const isSame = before !== undefined && budget.total === total
        return isSame ? undefined : encodeBudget({ ...budget, total, note: '' })
      },
      options,
    )
    return this.#budget(name, claimed)
  }

  async spend(
    name: string,
    amount: number,
    { note = '', ...options }: ClaimOptions & { readonly note?: string | undefined } = {},
  ): Promise<Spending> {
    if (!Number.isSafeInteger(amount) || amount < 1)
      throw notYours('an amount is a whole number above 0')
    requireText('note', note)
    if (utf8Length(note) > textBytesMax) throw notYours(`a note has at most ${textBytesMax} bytes`)
    const claimed = await this.#claim(
      readName('budget', name),
      (before) => {
        const budget = budgetOf(before)
        if (budget === undefined)
          throw notYours(`there is no budget called ${name}; open it with: myelin claim budget`)
        const spent = budget.spent + amount
        return spent > budget.total ? undefined : encodeBudget({ ...budget, spent, note })
      },
      { ...options, mayBeOutdated: () => true },
    )
    return { ...this.#budget(name, claimed), isSpent: claimed !== undefined }
  }

  /** The first value that most members hold for the first is decided for good. */
  async decide(topic: string, given: Uint8Array, timeoutMs: number): Promise<StoredDecision> {
    const key = readName('topic', topic)
    if (!isBytes(given)) throw notYours('the value of a decision is bytes')
    const value = new Uint8Array(given)
    const untilMs = this.#clock.wallMs() + timeoutMs
    const next = (before: Vertex | undefined) => (before === undefined ? value : undefined)
    await this.#claim(key, next, { timeoutMs })
    const vertex = this.#latest(key) as Vertex
    const { signatures = [] } = this.#replica.get(key) ?? {}
    const isAccepted = vertex.author !== disputed && Buffer.from(vertex.value).equals(value)
    return {
      by: vertex.author,
      topic,
      voters: [...this.#members],
      untilMs,
      value: new Uint8Array(vertex.value),
      votes: Object.fromEntries(signatures.map(({ node }) => [node, true])),
      outcome: isAccepted ? 'accepted' : 'rejected',
    }
  }

  prove(kind: Holding['kind'], name: string): ClaimProof {
    const decided = this.#replica.get(keyOf(kind, name))
    if (decided === undefined && this.#heritage.get(keyOf(kind, name)) !== undefined)
      throw notYours(`${name} is unchanged since the register before, whose handovers prove it`)
    if (decided === undefined) throw notYours(`there is no ${kind} called ${name}`)
    return claimProof([...this.#members], decided, this.#isPostQuantum, this.kind.lineage)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort()
    this.#roll?.cancel()
    this.#network[Symbol.dispose]()
    await this.#replica[Symbol.asyncDispose]()
    await this.#known?.[Symbol.asyncDispose]()
  }

  #latest(key: string): Vertex | undefined {
    return this.#replica.get(key)?.vertex ?? this.#heritage.get(key)
  }

  #claim(
    key: string,
    next: (before: Vertex | undefined) => Uint8Array | undefined,
    options?: Parameters<DagReplica['claim']>[2],
  ): Promise<Vertex | undefined> {
    return this.#replica.claim(key, (before) => next(before ?? this.#heritage.get(key)), options)
  }

  async #seekAgreement(): Promise<void> {
    const { signal } = this.#closing
    while (!this.isAgreed && !signal.aborted && this.failure === undefined)
      await this.agreed({ signal }).catch(() => sleep(this.#clock, rollMs, signal).catch(() => {}))
  }

  #rollLater(): void {
    this.#roll = this.#clock.setTimer(rollMs, () => {
      this.#replica.askAll()
      this.#rollLater()
    })
  }

  /** What the own claim has made of the budget, or else how it is. */
  #budget(name: string, claimed: Vertex | undefined): BudgetHolding {
    const vertex = claimed ?? this.#latest(keyOf('budget', name))
    return holdingOf(vertex as Vertex) as BudgetHolding
  }
}

/** Returns the key of something that is to be claimed. */
function readName(kind: HoldingKind, name: string): string {
  requireText('name', name)
  const key = keyOf(kind, name)
  if (name !== '' && utf8Length(key) <= textBytesMax) return key
  throw notYours(`a name has 1 to ${textBytesMax - kind.length - 1} bytes`)
}

/** The others would read another text than this member has, and their votes would never meet. */
function requireText(what: string, text: unknown): void {
  if (typeof text === 'string' && text.isWellFormed()) return
  throw notYours(`a ${what} is a text without half characters (lone surrogates)`)
}

/** Undefined if the name is free. */
function ownerOf(vertex: Vertex | undefined): AgentId | undefined {
  const holding = vertex && (holdingOf(vertex) as NameHolding)
  return holding?.owner
}

function budgetOf(vertex: Vertex | undefined): Budget | undefined {
  return vertex && decodeBudget(vertex.value)
}

function notYours(message: string): NodeError {
  return new NodeError('NODE_CLAIM', message, { kind: 'usage' })
}
