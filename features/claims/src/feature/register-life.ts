// How the membership of an agent in a register begins, goes on after a restart, and ends.

import { existsSync } from 'node:fs'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hexEncode, shellWord, utf8Encode } from '@myelin/base'
import { renameFile, writeFileAtomic } from '@myelin/base/system'
import { sha256 } from '@myelin/crypto'
import { type ClusterKind, keepKind, ReplicaSeat, readKind } from '@myelin/engines/replicas'
import type { FeatureHost, HealthLine } from '@myelin/feature'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { memberKeys, registerName } from '../claim-proof.ts'
import { type Handover, readSuccession } from '../handover.ts'
import type { Inherited } from '../heritage.ts'
import { unpinnedChecks } from '../hybrid-keys.ts'
import { claimFault } from './claim-input.ts'
import type { ClaimsCore } from './claim-network.ts'
import { ClaimRegister } from './claim-register.ts'
import { claimsHealth } from './claims-health.ts'
import { askForEarlierVotes } from './earlier-votes.ts'
import { copyHandover, handoverPath } from './handover-copy.ts'
import { JoinedRegisters, successorAdvice } from './joined-registers.ts'
import { claimsFolder, endedFolder, handoverFile, inheritedFile, kindFile } from './names.ts'

export interface RegisterOptions {
  /** Members sign with ML-DSA-87 beside Ed25519, so that quantum computers cannot forge their votes and proofs. */
  readonly isPostQuantum?: boolean | undefined
  /** Tells the register from an earlier one with the same members. It begins empty. */
  readonly name?: string | undefined
  /** What `handOver` has returned at a quorum of an earlier register, whose claims this one takes over. */
  readonly after?: readonly unknown[] | undefined
}

const lost = `this agent has lost its votes in its register, and could vote twice; ${successorAdvice}`
const ended =
  'the register has ended here; begin its successor with: myelin claim start MEMBER... --after FILE...'
const foreign =
  'the handovers are of another register than the one of this agent; get them from its members, or give it up first: myelin end claims'

export class RegisterLife {
  readonly seat: ReplicaSeat<ClaimRegister>
  readonly #host: FeatureHost<object, ClaimsCore>
  readonly #folder: string | undefined
  readonly #joined: JoinedRegisters
  /** Set when the register has ended here. */
  #handover: Handover | undefined
  #starts = 0

  constructor(host: FeatureHost<object, ClaimsCore>) {
    const { home, clock, logger } = host
    this.#host = host
    this.#folder = home.path === undefined ? undefined : join(home.path, claimsFolder)
    this.#joined = new JoinedRegisters(home.path)
    this.seat = new ReplicaSeat({
      name: 'claims',
      code: 'NODE_CLAIM',
      folder: this.#folder,
      clock,
      logger,
      isKept: () => this.#isKept,
      load: () => this.#load(),
    })
  }

  get isMember(): boolean {
    if (this.#handover !== undefined) return false
    return this.seat.opened !== undefined || this.#starts > 0 || this.#isKept
  }

  async register(): Promise<ClaimRegister> {
    return (await this.seat.get()) ?? (await this.#refuse())
  }

  async start(members: readonly AgentId[], options: RegisterOptions): Promise<void> {
    this.#starts += 1
    const starting = this.seat.step(() => this.#start([...members].sort(), options))
    await starting.finally(() => {
      this.#starts -= 1
    })
  }

  handOver(to: readonly AgentId[]): Promise<Handover> {
    const successors = [...new Set(to)].sort()
    return this.seat.step(async () => {
      const register = await this.seat.load()
      if (register !== undefined) {
        // From here on it never votes again, whatever happens.
        const folder = this.#folder
        if (folder !== undefined) await keepKind(folder, { ...register.kind, successors })
        await this.seat.shut()
        await this.#keepHandover(register.handover(successors))
      }
      const handover = this.#handover ?? (await this.#refuse())
      await copyHandover(this.#host.home.path, handover)
      if (`${handover.successors}` === `${successors}`) return handover
      throw claimFault(`this agent has handed over to ${handover.successors.join(' ')}, for good`)
    })
  }

  /** The list of registers keeps the agent from voting again, so the votes may go. */
  leave(): Promise<void> {
    return this.seat.step(async () => {
      await this.seat.load().catch(() => {})
      await this.seat.shut()
      await this.#joined.note({ current: undefined })
      this.#handover = undefined
      if (this.#folder !== undefined) await rm(join(this.#folder, kindFile), { force: true })
    })
  }

  async health(): Promise<readonly HealthLine[]> {
    const { opened, failure, isInUse } = this.seat
    if (opened !== undefined) return claimsHealth(opened)
    if (this.#handover !== undefined) {
      const mend = this.#adviceAfter(this.#handover)
      return [{ check: 'members', state: 'warning', says: 'the register has ended here', mend }]
    }
    if (failure !== undefined && this.#isKept)
      return [{ check: 'store', state: isInUse ? 'warning' : 'fault', says: failure }]
    if (this.isMember || (await this.#joined.read()).current === undefined) return []
    const says = 'this agent has lost its votes, so it stays out of its register'
    const mend = `${successorAdvice}; or give it up: myelin end claims`
    return [{ check: 'restored', state: 'warning', says, mend }]
  }

  #adviceAfter(handover: Handover): string {
    const { home, fabric } = this.#host
    const file = home.path === undefined ? 'FILE' : shellWord(handoverPath(home.path, handover))
    const others = handover.successors.filter((member) => member !== fabric.id)
    if (others.length === handover.successors.length)
      return `give ${file} to the members of the successor; it stays when you run: myelin end claims --yes`
    const start = ['myelin claim start', ...others, '--after', file, '--after FILE...'].join(' ')
    return `exchange handovers with the others, and run, with each of theirs as a FILE: ${start}`
  }

  get #isKept(): boolean {
    return this.#folder !== undefined && existsSync(join(this.#folder, kindFile))
  }

  async #refuse(): Promise<never> {
    if (this.#handover !== undefined) throw claimFault(ended)
    if ((await this.#joined.read()).current !== undefined) throw claimFault(lost)
    throw claimFault(
      'this agent keeps no register of claims; start one with: myelin claim start MEMBER...',
    )
  }

  async #start(members: readonly AgentId[], options: RegisterOptions): Promise<void> {
    const { isPostQuantum = false, name: given, after } = options
    if ((await this.seat.load()) !== undefined)
      throw claimFault('this agent keeps a register of claims already; see: myelin help claim end')
    this.#keys()
    const read = after && readSuccession(after, members)
    if (read?.ok === false) throw claimFault(read.fault)
    const named = given === undefined ? undefined : hexEncode(sha256(utf8Encode(`name ${given}`)))
    const { lineage = named, inherited = [], after: follows } = read?.value ?? {}
    const kind: ClusterKind = {
      tolerates: 'lies',
      members,
      isPostQuantum,
      ...(lineage !== undefined && { lineage }),
      ...(follows !== undefined && { follows }),
    }
    await this.#requireNew(kind)
    const folder = this.#folder
    if (folder !== undefined) {
      if (this.#isKept) {
        const aside = join(folder, '..', endedFolder)
        await rm(aside, { recursive: true, force: true })
        await renameFile(folder, aside)
      } else await rm(folder, { recursive: true, force: true })
      await mkdir(folder, { recursive: true, mode: 0o700 })
      if (follows !== undefined) await writeJson(join(folder, inheritedFile), inherited)
      await keepKind(folder, kind)
    }
    this.#handover = undefined
    this.seat.opened = await this.#open(kind, inherited)
  }

  async #requireNew(kind: ClusterKind): Promise<void> {
    const { registers, current, isRestored } = await this.#joined.read()
    const again = `this agent has been in this register, and without its votes it would count as a liar; ${successorAdvice}, or begin an empty one with --name NAME at each member`
    if (marksOf(kind).some((mark) => registers.includes(mark))) throw claimFault(again)
    // Any two agents can make a register, and hand it over to these members.
    if (kind.follows !== undefined && current !== undefined && kind.follows !== current)
      throw claimFault(foreign)
    if (isRestored !== true) return
    const { fabric: agent, clock } = this.#host
    const checks = kind.isPostQuantum ? unpinnedChecks : memberKeys
    const keys = { ...checks, sign: () => new Uint8Array(0) }
    const register = { members: kind.members, lineage: kind.lineage, name: nameOf(kind) }
    const found = await askForEarlierVotes({ agent, clock, ...register, keys })
    const says = 'this agent was restored, and may have voted in this register after its backup'
    if (found === 'used') throw claimFault(`${says}; ${successorAdvice}`)
    if (found === 'unknown')
      throw claimFault(`${says}; start the other members, so that it can ask`)
  }

  async #load(): Promise<ClaimRegister | undefined> {
    const folder = this.#folder as string
    const kind = (await readKind(folder)) as ClusterKind
    const { successors, follows } = kind
    if (successors !== undefined && existsSync(join(folder, handoverFile))) {
      this.#handover = await readJson(join(folder, handoverFile))
      return undefined
    }
    const inherited =
      follows === undefined ? [] : await readJson<Inherited[]>(join(folder, inheritedFile))
    const register = await this.#open(kind, inherited)
    if (successors === undefined) return register
    await register[Symbol.asyncDispose]()
    await this.#keepHandover(register.handover(successors))
    return undefined
  }

  async #open(kind: ClusterKind, inherited: readonly Inherited[]): Promise<ClaimRegister> {
    const { fabric: agent, core, clock, random, logger } = this.#host
    const keys = this.#keys()
    await this.#joined.note({ registers: marksOf(kind), current: nameOf(kind) })
    const parts = { agent, mesh: () => core.mesh, clock, random, logger }
    return await ClaimRegister.open({ ...parts, keys, folder: this.#folder, kind, inherited })
  }

  async #keepHandover(handover: Handover): Promise<void> {
    await copyHandover(this.#host.home.path, handover)
    if (this.#folder !== undefined) await writeJson(join(this.#folder, handoverFile), handover)
    this.#handover = handover
  }

  #keys(): AgentKeys {
    const { keys } = this.#host.home
    if (keys instanceof AgentKeys) return keys
    throw claimFault('claims need the identity key of the agent in a file (keys.provider)')
  }
}

/** The error does not repeat what the file holds. */
export async function readJson<Value>(path: string): Promise<Value> {
  try {
    return JSON.parse(await readFile(path, 'utf8'))
  } catch (cause) {
    const { code = 'it is not JSON' } = cause as NodeJS.ErrnoException
    throw claimFault(`${path} cannot be read (${code})`)
  }
}

function writeJson(path: string, value: unknown): Promise<void> {
  return writeFileAtomic(path, utf8Encode(`${JSON.stringify(value)}\n`))
}

function nameOf({ members, isPostQuantum, lineage }: ClusterKind): string {
  return registerName(members, isPostQuantum, lineage)
}

/** Other handovers would give a second successor another name. */
function marksOf(kind: ClusterKind): readonly string[] {
  return [nameOf(kind), ...(kind.follows === undefined ? [] : [`after ${kind.follows}`])]
}
