// Keeps the frames of different clusters apart, so that their logs never mix.
//
// Founders that were told different things have different origins. Those that were told the same as
// the founders of an earlier cluster get another identity: a hash of the first command, which has the
// time in it. Until then, a member of the earlier one says that it has seen them with its identity.
// A cluster that an earlier release has founded has no origin, and gets its identity later.

import { type Clock, concatBytes, hexEncode, type Random, utf8Encode } from '@myelin/base'
import { nodesOf } from '@myelin/consensus'
import { sha256 } from '@myelin/crypto'
import type { ClusterKind } from '@myelin/engines/replicas'
import { faultyOf } from './cluster-members.ts'
import type { CoreStatus } from './cluster-status.ts'
import type { Carriage, FrameLanes } from './frame-lanes.ts'
import {
  type Belonging,
  encodeHead,
  type Head,
  identityBytes,
  readHead,
} from './identity-frames.ts'
import { rememberedMax, silenceMs } from './limits.ts'

export interface ClusterIdentityParts {
  readonly id: string
  readonly clock: Clock
  readonly random: Random
  readonly lanes: Pick<FrameLanes, 'send'>
  readonly notes: {
    readonly kind: ClusterKind
    /** Resolves when it is on the disk. */
    note(changes: Partial<ClusterKind>): Promise<void>
  }
  /** Undefined while the replica opens. */
  status(): CoreStatus | undefined
}

interface Heard {
  readonly head: Head
  readonly atMs: number
}

/** What a founder notes when it starts. One that is alone need not agree with anybody. */
export function foundedAs(kind: ClusterKind, random: Random): Pick<ClusterKind, keyof Belonging> {
  if (kind.members.length === 0 || kind.at !== undefined) return {}
  return { origin: originOf(kind), ...(kind.members.length === 1 && { identity: drawn(random) }) }
}

export class ClusterIdentity {
  readonly #parts: ClusterIdentityParts
  /** Only what is on the disk, or a member that restarts could be taken for one that has forgotten. */
  #told: Belonging
  readonly #heard = new Map<string, Heard>()
  /** The two heads that this agent sends, by `isWitness`. */
  #heads: Uint8Array[] = []

  constructor(parts: ClusterIdentityParts) {
    this.#parts = parts
    this.#told = parts.notes.kind
  }

  /** A cluster of PBFT that an earlier version has founded may have only the hash of its founders. */
  get name(): string | undefined {
    const { kind } = this.#parts.notes
    const isEarlier = kind.tolerates === 'lies' && kind.origin === undefined
    return kind.identity ?? (isEarlier ? originOf(kind) : undefined)
  }

  /** Whether the cluster has its identity as soon as it takes its first command. */
  get awaitsCommand(): boolean {
    const { origin, identity } = this.#parts.notes.kind
    return origin !== undefined && identity === undefined
  }

  /** All members see the same first command. */
  began(command: Uint8Array): void {
    const { tolerates, identity } = this.#parts.notes.kind
    if (this.awaitsCommand || (tolerates === 'lies' && identity === undefined))
      this.#adopt({ identity: hashOf(command) })
  }

  /** Whether a peer has lately said that it is in another cluster. */
  isForeign(peer: string): boolean {
    const head = this.#lately(peer)?.head
    if (head === undefined) return false
    const { origin, identity, tolerates, witnessed = [] } = this.#parts.notes.kind
    if (origin !== undefined && head.origin !== undefined && origin !== head.origin) return true
    if (identity !== undefined && head.identity !== undefined) return identity !== head.identity
    // A member of PBFT that has forgotten its log counts as one that lies, and does no harm.
    if (tolerates === 'lies') return false
    if (identity !== undefined) return head.origin !== undefined && witnessed.includes(peer)
    return origin !== undefined && head.isWitness && this.#parts.status()?.isRecovering !== true
  }

  send(to: string, frame: Uint8Array, carriage?: Carriage): void {
    this.#parts.lanes.send(to, concatBytes(this.#headFor(to), frame), carriage)
  }

  /** Returns the frame without its head. It may be empty. */
  take(from: string, bytes: Uint8Array): Uint8Array {
    const [head, frame] = readHead(bytes)
    // Until it has had a frame of this agent, a member of 0.4.0 sends its head before the frame.
    if (head === undefined) return frame
    this.#heard.set(from, { head, atMs: this.#parts.clock.monotonicMs() })
    if (head.identity === undefined || this.isForeign(from)) return frame
    if (this.#parts.notes.kind.identity === undefined) this.#learn(from, head)
    const isWitness = this.#witness(from)
    if (isWitness && frame.length === 0 && !head.isWitness) this.#announce([from])
    return frame
  }

  /** Call this every few seconds. */
  look(): void {
    const { id, notes, random } = this.#parts
    for (const peer of this.#heard.keys()) if (!this.#lately(peer)) this.#heard.delete(peer)
    const { origin, identity, tolerates, witnessed = [] } = notes.kind
    if (tolerates === 'lies') return
    this.#announce(this.#others.filter((one) => !witnessed.includes(one)))
    // An earlier version has founded the cluster. When all members are there, the first one names it.
    const isNameless = (one: string) => {
      const head = this.#lately(one)?.head
      return head !== undefined && head.origin === undefined && head.identity === undefined
    }
    const isFirst = this.#members[0] === id && this.#parts.status()?.leader !== undefined
    if (isFirst && origin === undefined && identity === undefined && this.#others.every(isNameless))
      this.#adopt({ identity: drawn(random) })
  }

  /** A member that has not seen the first command believes those whose log it shares. */
  #learn(from: string, { origin, identity }: Head): void {
    const status = this.#parts.status()
    if (status === undefined || identity === undefined || !this.#members.includes(from)) return
    const sayers = this.#others.filter(
      (one) => !this.isForeign(one) && this.#lately(one)?.head.identity === identity,
    )
    if (status.tolerates === 'lies') {
      if (sayers.length > faultyOf(status)) this.#adopt({ identity })
    } else if (status.leader === from || (status.matches.get(from) ?? 0) > 0)
      this.#adopt({ identity, ...(origin !== undefined && { origin }) })
  }

  #adopt(changes: Pick<ClusterKind, keyof Belonging>): void {
    const { notes } = this.#parts
    const written = () => {
      this.#told = notes.kind
      this.#heads = []
      for (const one of this.#others) this.#witness(one)
      this.#announce(this.#others)
    }
    // If the disk fails, the next save stops the replica.
    notes.note(changes).then(written, () => {})
  }

  /** Returns whether this agent has seen the member with its own identity. */
  #witness(member: string): boolean {
    const { notes } = this.#parts
    const { identity, tolerates, witnessed = [] } = notes.kind
    if (witnessed.includes(member)) return true
    if (tolerates === 'lies' || identity === undefined) return false
    if (this.#lately(member)?.head.identity !== identity || !this.#members.includes(member))
      return false
    const kept = rememberedMax + this.#members.length
    void notes.note({ witnessed: [...witnessed, member].slice(-kept) })
    return true
  }

  #announce(members: readonly string[]): void {
    for (const member of members) this.#parts.lanes.send(member, this.#headFor(member))
  }

  #headFor(to: string): Uint8Array {
    const { origin, identity } = this.#told
    // A backup may be from before the first decision.
    if (identity === undefined && this.#parts.status()?.isRecovering === true)
      return encodeHead({ isWitness: false })
    const isWitness = this.#parts.notes.kind.witnessed?.includes(to) === true
    const head = this.#heads[Number(isWitness)] ?? encodeHead({ origin, identity, isWitness })
    this.#heads[Number(isWitness)] = head
    return head
  }

  #lately(peer: string): Heard | undefined {
    const heard = this.#heard.get(peer)
    return heard && this.#parts.clock.monotonicMs() - heard.atMs < silenceMs ? heard : undefined
  }

  get #members(): readonly string[] {
    const status = this.#parts.status()
    return status === undefined ? [] : nodesOf(status.members)
  }

  get #others(): readonly string[] {
    return this.#members.filter((one) => one !== this.#parts.id)
  }
}

function originOf({ tolerates, members, lineage = '' }: ClusterKind): string {
  return hashOf(utf8Encode([tolerates, lineage, ...[...new Set(members)].sort()].join(' ')))
}

const hashOf = (bytes: Uint8Array) => hexEncode(sha256(bytes).subarray(0, identityBytes))

const drawn = (random: Random) => hexEncode(random.fill(new Uint8Array(identityBytes)))
