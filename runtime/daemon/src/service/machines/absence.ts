// Why a machine has no session with this agent. Pure.

import { isUnshown } from '@myelin/admission'
import { type Failure, isStop } from '@myelin/agent'
import type { Tone } from '@myelin/feature'
import type { PeerDecision, RecordedEvent, Restraint } from '@myelin/guard'
import { bestOf, type KnownMachine } from '../../control/known-machines.ts'

export interface MachineState {
  /** One to three words. */
  readonly state: string
  readonly tone: Tone
  /** It may quote addresses and the peer, so redact it before you show it. */
  readonly reason?: string
  /** Whether it was a program whose key has ended with it. */
  readonly hasEnded?: true
}

export interface AbsenceFacts extends KnownMachine {
  readonly decision: PeerDecision
  readonly restraint: Restraint | undefined
  /** The latest handshake in which this agent has refused it. */
  readonly refusal: RecordedEvent | undefined
  readonly hasShownPass: boolean
  readonly isKept: boolean
  /** Whether it has no home, and neither this agent has joined it nor an operator has added it. */
  readonly isPassing: boolean
  /** Whether it said that it ends, perhaps before this agent started. */
  readonly hasSaidEnd: boolean
}

export const notAnswering = { state: 'Not answering', tone: 'warning' } as const

const refusalCode = /^SESSION_(?:NOT_TRUSTED|BUSY|TOKEN|CERTIFICATE|POST_QUANTUM|HYBRID|VERSION)/

/** What this agent decides comes first, because no other reason ends before that changes. */
export function absenceOf(facts: AbsenceFacts): MachineState {
  const refusal = ownRefusal(facts)
  // The mesh pass of an ended program expires, which is no trouble.
  const end = (refusal?.state ?? 'Not trusted') === 'Not trusted' ? ended(facts) : undefined
  return end ?? refusal ?? failedCall(facts) ?? silence(facts)
}

/** Only a program's own word shows that it has ended. One whose session was lost may be asleep. */
function ended({
  isPassing,
  hasSaidEnd,
  contact,
  meshState,
}: AbsenceFacts): MachineState | undefined {
  if (!isPassing || meshState === 'alive' || !(hasSaidEnd || isStop(contact.ending)))
    return undefined
  const reason = 'It was a program without a home, so its key has ended with it.'
  return { state: 'Ended', tone: 'quiet', reason, hasEnded: true }
}

function ownRefusal(facts: AbsenceFacts): MachineState | undefined {
  const { decision, restraint, refusal, contact } = facts
  if (restraint?.kind === 'block')
    return { state: 'Blocked', tone: 'bad', reason: `This agent blocks it: ${restraint.reason}` }
  // A certificate that was refused is not stored, so only the log knows what was wrong with it.
  const isRecent = refusal !== undefined && refusal.atMs >= (contact.endedMs ?? 0)
  const stands = !decision.isAdmitted || refusal?.kind.startsWith('certificate-')
  const logged = isRecent && stands ? refusal.reason : undefined
  const code = decision.isAdmitted || isUnshown(decision) ? logged : decision.reason
  if (code === undefined) return undefined
  if (code === 'certificate_expired')
    return { state: 'Expired', tone: 'bad', reason: 'Its certificate has expired.' }
  if (code !== 'not_trusted') {
    const reason = `This agent refuses it: ${code.replaceAll('_', ' ')}.`
    return { state: 'Refused here', tone: 'bad', reason }
  }
  const hasMet = isRecent || contact.endedMs !== undefined
  const pass = facts.hasShownPass ? ', and its mesh pass has expired or does not count here' : ''
  const reason = `It is not in the trust store${pass}.`
  return { state: 'Not trusted', tone: hasMet ? 'warning' : 'quiet', reason }
}

function failedCall({ contact, address }: AbsenceFacts): MachineState | undefined {
  const { dials = [], fault } = contact
  // A handshake says more than an address that does not answer.
  const refused = dials.find(({ code }) => refusalCode.test(code))
  if (refused !== undefined) return refusedBy(refused)
  const best = bestOf(dials.map((one) => one.address).sort())
  const reason = dials.find((one) => one.address === best)?.reason ?? (address && fault)
  return reason ? { state: 'Unreachable', tone: 'bad', reason } : undefined
}

function silence({ contact, address, meshState, isKept }: AbsenceFacts): MachineState {
  const { ending, calledMs } = contact
  if (ending !== undefined && refusalCode.test(ending.code)) return refusedBy(ending)
  if (ending !== undefined && /^SESSION_(?:LOST|PEER_DEAD)$/.test(ending.code))
    return { ...notAnswering, reason: `Its session was lost: ${ending.reason}` }
  if (meshState === 'failed' || meshState === 'suspect') {
    const reason = `The members of the mesh report it as ${meshState}.`
    return { state: 'Unreachable', tone: meshState === 'failed' ? 'bad' : 'warning', reason }
  }
  if (isStop(ending) && meshState !== 'alive')
    return { state: 'Stopped', tone: 'warning', reason: 'Its agent has stopped.' }
  if (ending !== undefined) {
    const isOrderly = /^SESSION_(?:CLOSED|GOING_AWAY)$/.test(ending.code)
    const reason = `Its last session has ended: ${ending.reason}`
    return { state: 'Disconnected', tone: isOrderly && !isKept ? 'quiet' : 'warning', reason }
  }
  if (address === undefined) {
    const reason = 'No address of it is known, so it has to call this agent.'
    return { state: 'No address', tone: isKept ? 'warning' : 'quiet', reason }
  }
  if (calledMs !== undefined)
    return {
      state: 'No answer yet',
      tone: 'warning',
      reason: 'It was called, and has not answered.',
    }
  const reason = 'Nothing has needed a session with it since this agent started.'
  return { state: 'Not tried', tone: 'quiet', reason }
}

function refusedBy({ reason }: Failure): MachineState {
  return { state: 'Refused', tone: 'bad', reason }
}
