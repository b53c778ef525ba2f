// Explains why a peer may or may not send a message type: the steps of the decision in their
// order, as text for people.

import {
  type AdmissionStep,
  admissionSteps,
  type Guard,
  type PeerDecision,
  type PeerFacts,
  type Standing,
  type Voucher,
} from '@myelin/guard'
import { type AgentId, capabilityNames } from '@myelin/identity'

export interface ExplainedStep {
  readonly step: AdmissionStep
  /** `open` means that an earlier step has refused. */
  readonly outcome: 'passed' | 'refused' | 'open'
  readonly reason: string
}

export interface PeerExplanation {
  readonly agent: AgentId
  readonly type: string
  readonly isAllowed: boolean
  readonly steps: readonly ExplainedStep[]
}

export interface ExplainedFacts {
  readonly agent: AgentId
  readonly type: string
  readonly facts: PeerFacts
  readonly decision: PeerDecision
  /** The address that the decision has considered. */
  readonly from?: string | undefined
}

export function explainPeer(
  guard: Pick<Guard, 'explain' | 'permits' | 'rules'>,
  { agent, type, facts, decision, from }: ExplainedFacts,
): PeerExplanation {
  const passed = (step: AdmissionStep, standing?: Standing): ExplainedStep => {
    const reason = step === 'block' ? blockWords(guard, from) : wordsOf(step, facts, standing)
    return { step, outcome: 'passed', reason }
  }
  if (!decision.isAdmitted) {
    const last = admissionSteps.indexOf(decision.step)
    const steps = admissionSteps.map((step, i): ExplainedStep => {
      if (i > last) return { step, outcome: 'open', reason: '' }
      if (i === last) return { step, outcome: 'refused', reason: decision.reason }
      return passed(step)
    })
    return { agent, type, isAllowed: false, steps }
  }
  const isAllowed = guard.permits(agent, decision, type)
  const steps = admissionSteps.map((step): ExplainedStep => {
    if (step === 'role') return byRole(guard, decision, type)
    if (step === 'loan') return byLoan(guard, decision, type, isAllowed)
    return passed(step, decision)
  })
  return { agent, type, isAllowed, steps }
}

function byRole(guard: Pick<Guard, 'explain'>, standing: Standing, type: string): ExplainedStep {
  const { verdict, reasons } = guard.explain(standing, type)
  const outcome = verdict === 'allowed' ? 'passed' : 'refused'
  return { step: 'role', outcome, reason: reasons.join(' ') }
}

function byLoan(
  guard: Pick<Guard, 'explain'>,
  standing: Standing,
  type: string,
  isAllowed: boolean,
): ExplainedStep {
  const isNeeded = guard.explain(standing, type).verdict !== 'allowed'
  if (!isNeeded) return { step: 'loan', outcome: 'passed', reason: 'It needs no loan.' }
  return isAllowed
    ? {
        step: 'loan',
        outcome: 'passed',
        reason: 'Another agent lends it the rights that it lacks.',
      }
    : { step: 'loan', outcome: 'refused', reason: 'No agent lends it the rights that it lacks.' }
}

function blockWords({ rules }: Pick<Guard, 'rules'>, from: string | undefined): string {
  const { allow, deny } = rules.networks
  if (allow.length + deny.length === 0) return 'It is not blocked.'
  return from === undefined
    ? 'It is not blocked. Its connections are also judged by their network; add --from ADDRESS to see how.'
    : 'It is not blocked, and its network may connect.'
}

export const vouchers: Readonly<Record<Voucher, string>> = {
  manual: 'An operator trusts it',
  configuration: 'The configuration names it',
  token: 'It joined with a join token',
  introduction: 'It was introduced by the agent that let this one into its swarm',
  mesh: 'It has a pass of this mesh',
  certificate: 'A trusted authority has certified it',
  loan: 'Another agent lends it rights',
  name: 'It was called by its dark name',
  visit: 'It visits for a user whom the site has named',
  guest: 'This agent is open to all who know its dark name',
}

function wordsOf(step: AdmissionStep, facts: PeerFacts, standing?: Standing): string {
  const { certificate } = facts
  if (step === 'identity')
    return 'It has proved its key. The name that it gives itself does not count.'
  if (step === 'engine') return 'No policy engine objects.'
  if (step === 'trust') {
    const by = standing?.by ?? facts.trusted?.by ?? 'certificate'
    const roles = standing?.roles ?? facts.trusted?.roles ?? []
    const given = facts.trusted?.roles ?? facts.certifiedRoles ?? []
    const lacked = given.filter((role) => facts.withheldRoles?.includes(role))
    const note = lacked.length === 0 ? '' : ` Without attestation it is no ${lacked.join(', ')}.`
    return `${vouchers[by]}${roles.length === 0 ? '' : `, as ${roles.join(', ')}`}.${note}`
  }
  if (certificate.state !== 'valid') return 'It needs no certificate.'
  const allowed = capabilityNames(certificate.capabilities).join(', ') || 'nothing'
  return `It is valid until ${new Date(certificate.expiresMs).toISOString()} and allows ${allowed}.`
}
