// A visit at the caller. It is a session apart from those of the agent, with keys that are made for it and the default
// settings, so it shows no name, address, certificate, release or choice of ciphers.

import { concatBytes, describeError, emptyBytes, equalBytes, withDeadline } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { type Credential, type CredentialScheme, dayOf } from '@myelin/bbs'
import type { DeliveryOptions } from '@myelin/fabric'
import {
  ask,
  encodePayload,
  failureNumbers,
  failureOf,
  type OpenLink,
  readAnswer,
  requireAllowed,
} from '@myelin/fabric/lone-session'
import {
  type AgentId,
  AgentKeys,
  type CapabilityMask,
  capabilityNames,
  createPeerRecord,
  hasCapabilities,
} from '@myelin/identity'
import { mailPriorities } from '@myelin/mail'
import { onionRoutes } from '@myelin/onion/feature'
import {
  AnswerReader,
  dialSession,
  RequestFailure,
  type RequestOptions,
  type Session,
  type SessionStream,
  sessionEnvironment,
} from '@myelin/session'
import { CredentialError, checkOptions } from '../errors.ts'
import { proofMs, skewMs } from '../limits.ts'
import { bindingOf, decodeOffer, digestOf, proofType, termsType } from '../visit-messages.ts'
import type { CredentialHost, Visit } from './ports.ts'
import type { Wallet } from './wallet.ts'

export interface VisitParts {
  readonly host: CredentialHost
  readonly scheme: CredentialScheme
  readonly wallet: Wallet
}

export interface Call {
  readonly to: AgentId
  readonly shown: CapabilityMask
  readonly signal: AbortSignal
  /** Called once when its session has ended. */
  ended(session: Session): void
}

/** Opens the session and proves the capabilities in it. */
export async function beginVisit(parts: VisitParts, call: Call): Promise<Session> {
  const { clock } = parts.host
  const session = await dialVisit(parts.host, call)
  try {
    const limit = { clock, signal: call.signal, timeoutMs: proofMs, what: 'the start of a visit' }
    await withDeadline(prove(parts, session, call), limit)
    return session
  } catch (cause) {
    void session.close()
    if (!(cause instanceof RequestFailure)) throw cause
    const kind = cause.remoteCode === failureNumbers.FABRIC_OVERLOADED ? 'recoverable' : 'protocol'
    const message = `${call.to} refuses the visit: ${cause.remoteMessage}`
    throw new CredentialError('CREDENTIAL_REFUSED', message, { kind, cause })
  }
}

export async function dialVisit(host: CredentialHost, call: Call): Promise<Session> {
  const { clock, random, core } = host
  const { to, signal } = call
  const routes = await host.use(onionRoutes).open()
  const stream = await routes.visit(to, signal).catch((cause: unknown) => {
    signal.throwIfAborted()
    const mend = 'it has to set credentials.accept, and be in your mesh with enough other members'
    const message = `no onion route leads to a visit at ${to} (${describeError(cause)}); ${mend}`
    throw new CredentialError('CREDENTIAL_ROUTE', message, { kind: 'recoverable', cause })
  })
  using keys = AgentKeys.generate(random)
  const fields = { sequence: 1, nowMs: clock.wallMs(), staticKey: keys.staticKey.publicKey }
  const record = createPeerRecord(keys, fields)
  const environment = sessionEnvironment({
    clock,
    random,
    keys,
    record: () => record,
    // The other agent is judged as in any session: by trust, certificate and post-quantum key.
    authorize: core.environment.authorize,
    postQuantum: () => undefined,
  })
  return await dialSession(stream, environment, {
    expected: to,
    signal,
    handlers: {
      message: (message) => message.release(),
      stream: (opened) => {
        opened.reset()
        opened.stop()
      },
      closed: (_error, session) => call.ended(session),
    },
  })
}

const requestRules: OptionRules<Omit<DeliveryOptions, 'trace'> & RequestOptions> = {
  priority: is.oneOf(...mailPriorities),
  signal: is.signal,
  timeoutMs: is.number,
  stallMs: is.number,
  isJoined: is.flag,
}

export function visitOver(session: Session, { fabric, guard, clock }: CredentialHost): Visit {
  const { types } = fabric
  const { roles, capabilities, expiresMs, peer } = session
  const link: OpenLink = {
    session,
    gate: guard.gate(peer.agent, { roles, capabilities, expiresMs }),
  }
  type Options = Omit<DeliveryOptions, 'trace'> & RequestOptions
  const close = () => session.close()
  return {
    peer: peer.agent,
    get isOpen() {
      return session.isOpen
    },
    request: async (type: string, payload: unknown, options: Options = {}) => {
      checkOptions('visit.request', options, requestRules)
      return (await ask(link, type, encodePayload(types, type, payload), options, types)) as never
    },
    requestStream: (type: string, payload: unknown, options: Options = {}) => {
      checkOptions('visit.requestStream', options, requestRules)
      return new AnswerReader(options, {
        clock,
        decode: (part) => readAnswer(link, part, types) as never,
        ask: async (limits, sink) => {
          requireAllowed(link, type)
          const bytes = encodePayload(types, type, payload)
          await session
            .request(type, bytes, { ...options, ...limits }, sink)
            .catch((error: unknown) => Promise.reject(failureOf(type, error)))
        },
      })
    },
    stream: (type): SessionStream => {
      requireAllowed(link, type)
      return session.openStream(type)
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

export function requireGranted({ capabilities }: Credential, shown: CapabilityMask): void {
  if (hasCapabilities(capabilities, shown)) return
  const lacking = capabilityNames(shown & ~capabilities).join(', ')
  const mend = 'if your certificate has changed today, run: myelin credential'
  const message = `the credential of this agent does not grant ${lacking}; ${mend}`
  throw new CredentialError('CREDENTIAL_MISSING', message, { kind: 'usage' })
}

async function prove({ host, scheme, wallet }: VisitParts, session: Session, { to, shown }: Call) {
  const offer = decodeOffer((await session.request(termsType, emptyBytes)).payload)
  if (offer === undefined) throw refused(`${to} has answered with malformed terms; update it`)
  if (!hasCapabilities(offer.accepted, shown)) {
    const accepted = capabilityNames(offer.accepted).join(', ')
    throw refused(`${to} accepts only ${accepted}; show less, or have credentials.accept changed`)
  }
  const isToday = [-skewMs, skewMs].some((ms) => dayOf(host.clock.wallMs() + ms) === offer.day)
  if (!isToday || wallet.of(offer.day) === undefined)
    throw refused(`${to} has another day; compare the clocks, or try again in five minutes`)
  const credential = wallet.toShow(offer.day)
  if (!equalBytes(digestOf(credential), offer.digest)) {
    const why = 'it has another authority, or yours gives out several keys to tell members apart'
    const mend = 'compare what "myelin credential" prints on both with the audit log'
    const message = `nothing was shown, because ${to} expects another key than that of your credential: ${why}; ${mend}`
    throw new CredentialError('CREDENTIAL_KEY', message, { kind: 'protocol' })
  }
  requireGranted(credential, shown)
  const proof = await scheme.prove(credential, { shown, binding: bindingOf(session) })
  await session.request(proofType, concatBytes(Uint8Array.of(shown), proof))
}

function refused(message: string): CredentialError {
  return new CredentialError('CREDENTIAL_REFUSED', message, { kind: 'protocol' })
}
