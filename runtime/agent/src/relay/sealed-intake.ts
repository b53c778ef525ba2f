import { askForCertificate } from '@myelin/admission'
import type { Clock } from '@myelin/base'
import { mailAuthorizerOf } from '@myelin/fabric'
import type { RunningMesh } from '@myelin/feature'
import { isLapse, type PeerDecision } from '@myelin/guard'
import { type AgentId, type MailKeys, publicKeyOf } from '@myelin/identity'
import { type MailStore, type SealedIntakeFault, takeSealedMail, unwrapMail } from '@myelin/mail'
import type { Credentials } from '@myelin/session'
import type { AgentCore, publicRecord } from '../core.ts'
import type { DeferredParcels } from './deferred-parcels.ts'

/** Faults that no relay can solve. */
const innocent: ReadonlySet<SealedIntakeFault> = new Set([
  'mail_expired',
  'mail_key_unknown',
  'mail_no_room',
  'mail_stranger',
])

export interface RelayHost
  extends Pick<AgentCore, 'security' | 'fabric' | 'metrics' | typeof publicRecord | 'trust'> {
  readonly runningMesh: RunningMesh | undefined
}

export interface IntakeSetup {
  readonly agent: RelayHost
  readonly mailKeys: MailKeys
  /** The agent's own mailbox, which also stores the records of peers. */
  readonly mailStore: MailStore
  readonly clock: Clock
}

/** Learns the certificate of an agent. Resolves with true if it may have a valid one that cannot be read or checked now. */
export type CertificateSearch = (about: AgentId) => Promise<boolean>

interface Origin {
  readonly bringer?: AgentId | undefined
  readonly isMixed?: boolean
  /** For a parcel without a bringer. */
  readonly search?: CertificateSearch
}

interface IntakeParts extends IntakeSetup {
  /** Called for a parcel that lacks only a good certificate of its sender. */
  defer(sender: AgentId, sealed: Uint8Array): Promise<void>
}

/** The relay has seen the newest certificate of the agent that left mail there. */
export function askRelay(agent: RelayHost, peer: AgentId, about: AgentId): Promise<boolean> {
  return learnCertificate(agent, about, () =>
    askForCertificate(agent.fabric, 'relay-certificate', { peer, about }),
  )
}

/** A `CertificateSearch` that calls `find` only if a certificate can reverse a refusal. */
export async function learnCertificate(
  { security }: RelayHost,
  about: AgentId,
  find: () => Promise<Credentials | undefined>,
): Promise<boolean> {
  const { certificates } = security
  const { judge } = security.access
  if (!isUnproved(judge.of(about))) return false
  const credentials = await find().catch(() => 'unanswered' as const)
  if (credentials === 'unanswered') return true
  if (credentials === undefined || judge.learnCredentials(about, credentials)) return false
  // The check has begun to fetch the lists that it lacks.
  const decided = certificates.peers.judge(about, credentials)
  return !decided.isValid && decided.refusal.reason === 'revocation_unknown'
}

/** Whether a certificate or a key that becomes known can reverse a refusal. */
function isUnproved(decision: PeerDecision): boolean {
  return !decision.isAdmitted && (decision.step === 'certificate' || isLapse(decision.reason))
}

/** Few agents ever defer a parcel, so that code is loaded with the first one. */
export async function openIntake(
  parts: IntakeSetup,
  search: CertificateSearch,
): Promise<IntakeParts & AsyncDisposable> {
  const { agent, mailStore: store, clock } = parts
  let deferred: Promise<DeferredParcels> | undefined
  const retake = async (sealed: Uint8Array): Promise<boolean> => {
    let isDeferred = false
    const defer = async (): Promise<void> => {
      isDeferred = true
    }
    return (await take(sealed, { search }, { ...parts, defer })) !== 'mail_no_room' && !isDeferred
  }
  const open = async (): Promise<DeferredParcels> => {
    const { DeferredParcels } = await import('./deferred-parcels.ts')
    const awaitsCertificate = (sender: AgentId): boolean => lacksCertificate(agent, sender)
    return new DeferredParcels({ store, clock, awaitsCertificate, take: retake })
  }
  const opened = (): Promise<DeferredParcels> => {
    deferred ??= open().catch((error) => {
      deferred = undefined
      throw error
    })
    return deferred
  }
  if (store.notes('deferred/').size > 0) await opened()
  return {
    ...parts,
    defer: async (sender, sealed) => (await opened()).add(sender, sealed),
    [Symbol.asyncDispose]: async () => (await deferred)?.[Symbol.dispose](),
  }
}

/** Strangers lack a certificate too, and must not take up room. */
function lacksCertificate({ security, trust }: RelayHost, sender: AgentId): boolean {
  const { access } = security
  const decided = access.judge.of(sender)
  if (decided.isAdmitted) return false
  if (decided.reason === 'certificate_missing') return trust.get(sender) !== undefined
  return isLapse(decided.reason)
}

export function takeKept(sealed: Uint8Array, relay: AgentId, parts: IntakeParts) {
  const { agent, mailKeys: keys, clock } = parts
  const self = publicKeyOf(agent.fabric.id)
  const inner = unwrapMail(sealed, { self, keys, nowMs: clock.wallMs() })
  // The relay must not be asked about the sender of mail that has come through mixes.
  return take(inner ?? sealed, inner === undefined ? { bringer: relay } : { isMixed: true }, parts)
}

/** The clock or the authority is then the likely cause if a sender's certificate seems bad, too. */
function hasOwnLapse({ security, fabric }: RelayHost): boolean {
  const { peers, credentials } = security.certificates
  const decided =
    credentials && peers.counts(credentials) ? peers.judge(fabric.id, credentials) : undefined
  return decided?.isValid === false && isLapse(decided.refusal.reason)
}

/** A question for one record alone would show who has written through the mixes. */
function askForAllRecords({ runningMesh: mesh }: RelayHost): void {
  const alive = mesh?.members().filter(({ state }) => state === 'alive') ?? []
  for (const { agent } of alive) mesh?.record(agent).catch(() => {})
}

export async function take(
  sealed: Uint8Array,
  { bringer, isMixed = false, search }: Origin,
  { agent, mailKeys: keys, clock, defer }: IntakeParts,
): Promise<string | undefined> {
  const { log: securityLog } = agent.security
  const { mailbox, id: self } = agent.fabric
  const { guard, judge } = agent.security.access
  // Its keeper brings it again.
  if (judge.isHeld) return 'mail_no_room'
  let stranger: AgentId | undefined
  const gateOf = (from: AgentId, isAnswer: boolean, isLast: boolean) => {
    const gate = judge.gateOf(from)
    if (gate !== undefined) return gate
    stranger = from
    if (!isLast || !mailbox.hasWrittenTo(from) || judge.isShut(from)) return undefined
    // Refused mail is deleted. If its sender lacked only a certificate, it may send the mail again
    // when that is known.
    if (isUnproved(judge.of(from)) && !isAnswer) return undefined
    // An agent to which we have sent mail may answer with receipts, and with nothing else.
    return guard.gate(from, { roles: [] })
  }
  const attempt = (isLast: boolean) =>
    takeSealedMail(sealed, {
      self,
      keys,
      clock,
      mailbox,
      authorizerOf: (from, isAnswer) => {
        const gate = gateOf(from, isAnswer, isLast)
        // A receipt that took another path would show whose mail it was.
        if (gate !== undefined && isMixed) mailbox.answerBy(from, 'mix')
        return gate && mailAuthorizerOf(gate)
      },
    })
  let taken = await attempt(false)
  let isUndecided = false
  if (stranger !== undefined) {
    if (isMixed) askForAllRecords(agent)
    // If we have not met an agent, or not recently, others have its record and certificate.
    await agent.runningMesh?.introduce(stranger)
    if (bringer !== undefined) isUndecided = await askRelay(agent, bringer, stranger)
    else if (search !== undefined) isUndecided = await search(stranger)
    taken = await attempt(true)
  }
  if (taken.ok) return undefined
  // Keepers of every version bring a parcel again after this fault, and delete it after any other.
  if (taken.fault === 'mail_stranger' && hasOwnLapse(agent)) return 'mail_no_room'
  // Receipts for mail from mixes have to take mixes, which a stored parcel would not show.
  if (taken.fault === 'mail_stranger' && !isMixed && stranger !== undefined)
    if (isUndecided || lacksCertificate(agent, stranger)) await defer(stranger, sealed)
  if (!innocent.has(taken.fault)) {
    const [kind, severity] = ['relay-mail-invalid', 'warning'] as const
    securityLog.record({ kind, severity, agent: bringer, detail: taken.fault })
  }
  return taken.fault
}
