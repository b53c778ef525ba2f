// What the health report says of the other members. Those without a session are probed, because
// the last call, and the last certificate that they have shown, may be days old.

import type { Charter } from '@myelin/authority/members'
import { MyelinError, withDeadline } from '@myelin/base'
import { timeoutSignal } from '@myelin/base/system'
import type { FeatureHost, HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { answerMs, probeKeptMs, probeMs, refusedProbeMsMax } from '../limits.ts'
import type { Member } from '../member.ts'
import { quorumAdvice } from '../refusal.ts'

interface Finding {
  /** Undefined while the probe is in progress. */
  readonly answers: boolean | undefined
  readonly warning?: { readonly says: string; readonly mend: string }
}

const mend = 'start its agent; if it is lost, see: myelin ca members'
const absent: Finding = { answers: false, warning: { says: 'did not answer the last call', mend } }
const slow: Finding = { answers: undefined, warning: { says: 'has not answered yet', mend } }
const untrusted: Finding = {
  answers: false,
  warning: {
    says: 'is not trusted here',
    mend: 'let it join with "myelin invite", or replace it: myelin ca reshare --members NAMES',
  },
}

export class Reachability {
  readonly #member: Member
  readonly #host: FeatureHost
  readonly #probes = new Map<string, { readonly finding: Promise<Finding>; untilMs: number }>()
  readonly #refusals = new Map<string, { code: string; atMs: number; keptMs: number }>()

  constructor(member: Member, host: FeatureHost) {
    this.#member = member
    this.#host = host
  }

  async lines({ members, threshold }: Charter): Promise<HealthLine[]> {
    const { self, nameOf, ledger } = this.#member.parts
    const found = await Promise.all(members.map((agent) => this.#find(agent as AgentId)))
    const lines = members.flatMap((agent, at): HealthLine[] => {
      const warning = found[at]?.warning
      if (warning === undefined) return []
      return [
        {
          ...warning,
          check: 'members',
          state: 'warning',
          says: `the member ${nameOf(agent)} ${warning.says}`,
        },
      ]
    })
    const count = found.filter(({ answers }) => answers).length
    if (count >= threshold || !ledger.hasKeyInUse) return lines
    // Only the founder has to reach the signers.
    const isCertain =
      members[0] === self && found.filter(({ answers }) => answers !== false).length < threshold
    const says = `nothing can be signed with fewer than ${threshold} members, and only ${count} can be reached from here`
    return [
      { check: 'quorum', state: isCertain ? 'fault' : 'warning', says, mend: quorumAdvice },
      ...lines,
    ]
  }

  async #find(agent: AgentId): Promise<Finding> {
    const { fabric, judge, clock } = this.#host
    if (agent === fabric.id) return { answers: true }
    const judged = judge.of(agent)
    if (!judged.isAdmitted && judged.step !== 'certificate') return untrusted
    if (fabric.isConnected(agent)) this.#refusals.delete(agent)
    const wasAbsent = this.#member.absent.has(agent)
    if (fabric.isConnected(agent) && !wasAbsent) return { answers: true }
    const limit = { clock, timeoutMs: probeMs, what: 'the probe' }
    return await withDeadline(this.#sharedProbe(agent), limit).catch(() =>
      wasAbsent ? absent : slow,
    )
  }

  /** Reports are frequent, and must not cause a handshake each. */
  async #sharedProbe(agent: AgentId): Promise<Finding> {
    const { clock, fabric } = this.#host
    const known = this.#probes.get(agent)
    const isCurrent = fabric.isConnected(agent)
      ? known?.untilMs === Number.POSITIVE_INFINITY
      : clock.monotonicMs() < (known?.untilMs ?? 0)
    if (known !== undefined && isCurrent) return await known.finding
    const probe = { finding: this.#probe(agent), untilMs: Number.POSITIVE_INFINITY }
    this.#probes.set(agent, probe)
    const finding = await probe.finding
    probe.untilMs = finding.warning === undefined ? 0 : clock.monotonicMs() + probeKeptMs
    return finding
  }

  /** Never rejects. A member whose certificate has lapsed can still answer in a side session. */
  async #probe(agent: AgentId): Promise<Finding> {
    const member = this.#member
    const last = this.#refusals.get(agent)
    const isDue = last === undefined || this.#host.clock.monotonicMs() >= last.atMs + last.keptMs
    await Promise.allSettled([
      isDue && this.#connect(agent),
      (isDue || !member.absent.has(agent)) &&
        member.ask(agent, { kind: 'standing', settles: false }),
    ])
    const answers = !member.absent.has(agent)
    const code = this.#refusals.get(agent)?.code
    if (code === undefined) return answers ? { answers } : absent
    const warning = {
      says: `${answers ? 'runs, but' : 'does not answer, and'} its certificate or that of this agent was refused at the last attempt (${code})`,
      mend: 'run "myelin doctor" at both; after an expiry or a revoked issuer, run at the founder: myelin ca recover',
    }
    return { answers, warning }
  }

  async #connect(agent: AgentId): Promise<void> {
    const { fabric, clock } = this.#host
    const before = this.#refusals.get(agent)
    this.#refusals.delete(agent)
    await fabric.connect(agent, { signal: timeoutSignal(answerMs) }).catch((error: unknown) => {
      if (!(error instanceof MyelinError && error.code.startsWith('SESSION_CERT'))) return
      const keptMs = before ? Math.min(2 * before.keptMs, refusedProbeMsMax) : probeKeptMs
      this.#refusals.set(agent, { code: error.code, atMs: clock.monotonicMs(), keptMs })
    })
  }
}
