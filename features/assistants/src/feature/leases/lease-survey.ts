// Asks every machine which leases of a project it keeps at this moment. Rosters are late by a moment,
// and machines that do not know each other choose different keepers. So a lease counts as held only
// after a survey: of two that were granted at once, at least one is seen by the holder of the other.
//
// A machine passes the question on, once, to the machines that the asker does not know.

import { type Clock, hexEncode, MyelinError, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { type Lease, leaseSchema, readLease } from '../../leases.ts'
import { leasesToldMax, surveyedMax } from '../../limits.ts'
import { undisclosed } from '../../roster.ts'
import type { Directory, KnownMachine } from '../directory/directory.ts'
import { worksIn } from './keeper-choice.ts'

export interface SurveyCall {
  readonly kind: 'survey'
  readonly project: string
  /** Marks of the machines that the asker knows. Without them, the question is not passed on. */
  readonly known?: readonly string[]
}

export interface SurveyAnswer {
  readonly leases: readonly Lease[]
  /** How many of the machines that the asker does not know could not be asked, or not be told in full. */
  readonly hidden: number
  readonly usesCluster: boolean
}

/** A machine whose leases may be others than those that are known here. */
export interface Unseen {
  readonly machine: KnownMachine
  /** `behind` stands for machines that only this one knows. */
  readonly why: 'away' | 'silent' | 'unaccepted' | 'behind'
}

export interface Survey {
  /** All that count, with the leases of the project that they keep, or have last told of. */
  readonly machines: readonly KnownMachine[]
  /** Those that have answered, and whether they record their leases in a cluster. */
  readonly answered: ReadonlyMap<AgentId, { readonly usesCluster: boolean }>
  readonly unseen: readonly Unseen[]
}

export interface LeaseSurveyParts {
  readonly directory: Directory
  readonly clock: Clock
  request(host: AgentId, call: SurveyCall, timeoutMs: number): Promise<unknown>
  /** The valid leases of a project that some machines keep. */
  keptBy(machines: readonly KnownMachine[], project: string): Lease[]
  /** What other owners, except one, have granted to assistants here. */
  grantedHere(project: string, except: AgentId): Lease[]
  usesCluster(): boolean
}

const answerMs = 3000
/** The asker still has to get the answer in its time. */
const passedOnMs = 1500
/** A machine that had nothing to do with a project, and has been away for longer, is not mentioned. */
const missedMs = 24 * 3_600_000

export class LeaseSurvey {
  readonly #parts: LeaseSurveyParts

  constructor(parts: LeaseSurveyParts) {
    this.#parts = parts
  }

  async of(project: string): Promise<Survey> {
    const machines = this.#parts.directory.machines()
    const known = machines.slice(0, surveyedMax).map(({ host }) => markOf(project, host))
    return await this.#ask(machines.slice(1), { kind: 'survey', project, known }, answerMs)
  }

  /** `asker` is undefined for a machine that does not count here. It learns only that. */
  async answer(
    { project, known }: SurveyCall,
    asker: KnownMachine | undefined,
  ): Promise<SurveyAnswer | { readonly isUnknown: true }> {
    const { directory, grantedHere, keptBy, usesCluster } = this.#parts
    if (asker === undefined) return { isUnknown: true }
    const marks = new Set(known)
    const behind = directory
      .machines()
      .slice(1)
      .filter(({ host }) => known && host !== asker.host && !marks.has(markOf(project, host)))
    const { machines, unseen } = await this.#ask(behind, { kind: 'survey', project }, passedOnMs)
    const hosts = new Set(behind.map(({ host }) => host))
    const told = machines.filter(({ host }, index) => index === 0 || hosts.has(host))
    // A keeper may deny what it has granted. For the machines of its own owner, its word counts.
    const leases = [...grantedHere(project, asker.owner), ...keptBy(told, project)]
    return {
      leases: leases.slice(0, leasesToldMax),
      hidden: unseen.length + Number(leases.length > leasesToldMax),
      usesCluster: usesCluster(),
    }
  }

  async #ask(asked: readonly KnownMachine[], call: SurveyCall, timeoutMs: number): Promise<Survey> {
    const results = new Map(
      await Promise.all(
        asked.map(async (one) => [one.host, await this.#askOne(one, call, timeoutMs)] as const),
      ),
    )
    const answered = new Map<AgentId, SurveyAnswer>()
    const unseen: Unseen[] = []
    // A machine may have been removed in the meantime.
    const machines = this.#parts.directory.machines().map((machine) => {
      const result = results.get(machine.host)
      if (result === undefined) return machine
      if (typeof result === 'string') {
        if (this.#isMissed(machine, call.project)) unseen.push({ machine, why: result })
        return machine
      }
      answered.set(machine.host, result)
      if (result.hidden > 0) unseen.push({ machine, why: 'behind' })
      return { ...machine, leases: result.leases }
    })
    return { machines, answered, unseen }
  }

  /** Returns undefined for an early version, whose roster is all that it tells. */
  async #askOne(
    { host, ownerName }: KnownMachine,
    call: SurveyCall,
    timeoutMs: number,
  ): Promise<SurveyAnswer | Unseen['why'] | undefined> {
    const { clock, directory, request } = this.#parts
    if (ownerName === undisclosed) return 'unaccepted'
    if (!directory.isPresent(host)) return 'away'
    try {
      return readAnswer(await request(host, call, timeoutMs), clock.wallMs()) ?? 'silent'
    } catch (error) {
      const isRefused = error instanceof MyelinError && error.code === 'FABRIC_HANDLER_REFUSED'
      return isRefused ? undefined : 'silent'
    }
  }

  #isMissed(machine: KnownMachine, project: string): boolean {
    const { clock, keptBy } = this.#parts
    if (clock.wallMs() - machine.seenMs < missedMs) return true
    return worksIn(machine, project) || keptBy([machine], project).length > 0
  }
}

/** Returns undefined if it is no such call. */
export function readSurveyCall(value: unknown): SurveyCall | undefined {
  const { kind, project, known }: Readonly<Record<string, unknown>> = Object(value)
  if (kind !== 'survey' || !leaseSchema.project.accepts(project)) return undefined
  if (!Array.isArray(known)) return { kind, project }
  return { kind, project, known: known.slice(0, surveyedMax) }
}

function readAnswer(value: unknown, nowMs: number): SurveyAnswer | undefined {
  const { leases, hidden, usesCluster }: Readonly<Record<string, unknown>> = Object(value)
  if (!Array.isArray(leases) || typeof hidden !== 'number') return undefined
  return {
    leases: leases.slice(0, leasesToldMax).flatMap((told) => {
      const lease = readLease(told, nowMs)
      // What a machine of our owner only passes on does not become its own word.
      return lease && told.isForeign === true ? { ...lease, isForeign: true } : (lease ?? [])
    }),
    hidden,
    usesCluster: usesCluster === true,
  }
}

/** Stands for a machine without telling its id to somebody who does not know it. */
function markOf(project: string, host: AgentId): string {
  return hexEncode(sha256(utf8Encode(`known ${project} ${host}`))).slice(0, 16)
}
