// One visitor at the agent that it visits. Its session is not among those of the agent, so nothing that goes through the
// agent's peers can reach it: no mail, broadcast or mesh. After its proof, only types that need a shown capability get to
// their handlers. The guard then judges them as those of any peer.

import { emptyBytes, type Timer } from '@myelin/base'
import { type Credential, type CredentialScheme, dayMs } from '@myelin/bbs'
import { failureNumbers } from '@myelin/fabric/lone-session'
import { type Gate, neuralCapabilities } from '@myelin/guard'
import { type CapabilityMask, capabilityNames, hasCapabilities } from '@myelin/identity'
import type { IncomingMessage, Session, SessionHandlers, SessionStream } from '@myelin/session'
import { isFeatureType } from '@myelin/wire'
import { proofMs } from '../limits.ts'
import { bindingOf, digestOf, encodeOffer, proofType, termsType } from '../visit-messages.ts'
import type { CredentialHost } from './ports.ts'
import type { Wallet } from './wallet.ts'

export interface VisitorParts {
  readonly host: CredentialHost
  readonly scheme: CredentialScheme
  readonly wallet: Wallet
  readonly accepted: CapabilityMask
  /** Returns false if there is no room for it. */
  enter(visitor: Visitor, session: Session): boolean
  /** Ends the route at once. */
  cut(): void
}

export class Visitor implements SessionHandlers {
  /** What it has proved. */
  shown: CapabilityMask = 0
  session: Session | undefined
  /** Resolves when no verification is running for it. */
  verifying: Promise<unknown> = Promise.resolve()
  readonly #parts: VisitorParts
  #awaits: typeof termsType | typeof proofType | undefined = termsType
  #terms: Credential | undefined
  #gate: Gate | undefined
  #timer: Timer

  constructor(parts: VisitorParts) {
    this.#parts = parts
    this.#timer = parts.host.clock.setTimer(proofMs, parts.cut)
  }

  opened(session: Session): void {
    this.session = session
  }

  message(message: IncomingMessage, session: Session): void {
    const gate = this.#gate
    if (gate === undefined) {
      this.#greet(message, session)
      return
    }
    const { fabric } = this.#parts.host
    if (this.#isShown(message.type)) {
      fabric.receive(message, session.peer.agent, gate)
      return
    }
    const isMetered = gate.metered('visit', message.payload.length)
    const text = 'an anonymous visitor may send only types that need a capability that it has shown'
    if (!isMetered) this.#parts.cut()
    else if (message.kind === 'request')
      this.#answer(() => message.fail(failureNumbers.FABRIC_INCAPABLE, text))
    message.release()
  }

  stream(stream: SessionStream, session: Session): void {
    const gate = this.#gate
    if (gate !== undefined && this.#isShown(stream.type)) {
      this.#parts.host.fabric.receiveStream(stream, session.peer.agent, gate)
      return
    }
    stream.reset(failureNumbers.FABRIC_INCAPABLE)
    stream.stop(failureNumbers.FABRIC_INCAPABLE)
    if (gate?.metered('visit', 0) !== true) this.#parts.cut()
  }

  closed(): void {
    this.#timer.cancel()
  }

  /** A policy can ask for a capability for the types of a feature, but that does not open them to visitors. */
  #isShown(type: string): boolean {
    const { fabric, guard } = this.#parts.host
    const { types } = fabric
    const required = isFeatureType(types, type)
      ? (neuralCapabilities.get(type) ?? 0) | (types.get(type)?.capabilities ?? 0)
      : guard.required(type)
    return required !== 0 && hasCapabilities(this.shown, required)
  }

  /** Each step is possible once. */
  #greet(message: IncomingMessage, session: Session): void {
    if (message.type !== this.#awaits || message.kind !== 'request') {
      message.release()
      this.#parts.cut()
      return
    }
    this.#awaits = undefined
    const step = message.type === termsType ? this.#offer() : this.#judge(message.payload, session)
    this.verifying = step
      .catch(() => 'the proof cannot be verified at present')
      .then((answer) => {
        if (typeof answer !== 'string') return this.#answer(() => message.reply(answer))
        this.#parts.host.logger.log('debug', 'visit-refused', { reason: answer })
        const code = Object.values(temporary).includes(answer)
          ? 'FABRIC_OVERLOADED'
          : 'FABRIC_FORBIDDEN'
        this.#answer(() => message.fail(failureNumbers[code], answer))
      })
      .finally(() => message.release())
  }

  /** Resolves with the answer, or with the reason of a refusal. */
  async #offer(): Promise<Uint8Array | string> {
    const { wallet, accepted } = this.#parts
    const day = wallet.today
    await wallet.settled(day)
    this.#terms = wallet.of(day)
    if (this.#terms === undefined) return temporary.noKey
    this.#awaits = proofType
    return encodeOffer({ day, accepted, digest: digestOf(this.#terms) })
  }

  async #judge(payload: Uint8Array, session: Session): Promise<Uint8Array | string> {
    const { host, scheme, accepted, enter } = this.#parts
    const { guard, clock, settings, core, logger } = host
    const terms = this.#terms as Credential
    const [shown = 0] = payload
    const showing = { shown, binding: bindingOf(session) }
    if (!hasCapabilities(accepted, shown)) return 'it does not accept these capabilities'
    if (!(await scheme.isProof(payload.subarray(1), terms, showing)))
      return 'the proof is not valid'
    const expiresMs = (terms.day + 1) * dayMs
    const leftMs = Math.min(settings.credentials.visitMs, expiresMs - clock.wallMs())
    if (leftMs <= 0) return temporary.dayOver
    const { agent } = session.peer
    const grant = { roles: settings.credentials.roles, capabilities: shown, expiresMs }
    const decision = await core.authorizeVisitor(agent, grant)
    if (!decision.isAdmitted) return refusals[decision.reason] ?? 'its policy denies it'
    if (!session.isOpen || !enter(this, session)) return temporary.full
    this.shown = shown
    this.#gate = guard.gate(agent, decision)
    this.#timer.cancel()
    this.#timer = clock.setTimer(leftMs, () => {
      void session.close('SESSION_GOING_AWAY', 'the time of the visit is over')
    })
    logger.log('info', 'visit-admitted', { agent, shown: capabilityNames(shown).join(' ') })
    return emptyBytes
  }

  /** A session throws if it has ended, or if its peer takes no answers. */
  #answer(send: () => unknown): void {
    try {
      send()
    } catch {
      this.#parts.cut()
    }
  }
}

/** The refusals after which the same caller may succeed. */
const temporary = {
  noKey: 'it has no key of today from its authority; try again later',
  dayOver: 'the day of the credential is over; try again',
  held: 'it admits nobody until its restore is confirmed; try again later',
  unrecorded: 'its audit log cannot be written; try again later',
  full: 'it has too many visitors; try again later',
}

const keyRequired = 'it sets session.postQuantumPeers, and a visitor can prove no post-quantum key'
const refusals: Readonly<Record<string, string>> = {
  audit_unavailable: temporary.unrecorded,
  post_quantum_key_missing: keyRequired,
  post_quantum_key_unknown: keyRequired,
  restore_unconfirmed: temporary.held,
}
