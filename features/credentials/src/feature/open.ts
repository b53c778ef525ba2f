// Anonymous credentials in an agent once they are used: its wallet, its visits, and its visitors.

import { hexEncode } from '@myelin/base'
import { is } from '@myelin/base/options'
import { CredentialScheme, dayMs, dayOf } from '@myelin/bbs'
import type { PeerTarget } from '@myelin/fabric'
import { type HealthLine, peerFault, type RemainingParts } from '@myelin/feature'
import {
  type AgentId,
  type CapabilityName,
  capabilityBits,
  capabilityMaskOf,
  capabilityNames,
} from '@myelin/identity'
import type { Session } from '@myelin/session'
import { CredentialError, checkOptions } from '../errors.ts'
import { showDelayMsMax, skewMs } from '../limits.ts'
import type {
  AgentCredentials,
  CredentialHost,
  HeldCredential,
  Visit,
  VisitOptions,
} from './ports.ts'
import { Reception } from './reception.ts'
import { beginVisit, requireGranted, type VisitParts, visitOver } from './visit.ts'
import { Wallet } from './wallet.ts'

const keyRequired: HealthLine = {
  check: 'visitors',
  state: 'fault',
  says: 'no visitor is admitted, because none can prove the key that session.postQuantumPeers requires',
  mend: 'remove credentials.accept, or use another agent for visitors',
}

export class OpenCredentials implements AgentCredentials {
  readonly parts: VisitParts
  readonly #visits = new Set<Session>()
  readonly #closing = new AbortController()
  #reception: Reception | undefined

  private constructor(host: CredentialHost) {
    const scheme = new CredentialScheme()
    this.parts = { host, scheme, wallet: new Wallet(host, scheme) }
  }

  static async open(host: CredentialHost): Promise<OpenCredentials> {
    const opened = new OpenCredentials(host)
    const { scheme, wallet } = opened.parts
    try {
      const isVerifier = host.settings.credentials.accept.length > 0
      if (isVerifier) {
        requireVerifiable(host)
        await scheme.load()
      }
      if ((await wallet.load()) || isVerifier) wallet.keep()
      if (isVerifier) opened.#reception = new Reception(opened.parts)
      return opened
    } catch (error) {
      await opened.close()
      throw error
    }
  }

  async fetch(): Promise<HeldCredential> {
    const { host, wallet } = this.parts
    const { day, publicKey, capabilities } = await wallet.fetch(wallet.today)
    // Left to the wallet, the next credential could still be waiting at midnight. If this fails, the wallet tries again.
    const soon = dayOf(host.clock.wallMs() + showDelayMsMax + skewMs)
    if (soon !== day) await wallet.fetch(soon).catch(() => {})
    wallet.keep()
    return {
      day: new Date(day * dayMs).toISOString().slice(0, 10),
      key: hexEncode(publicKey),
      capabilities: capabilityNames(capabilities),
    }
  }

  async visit(target: PeerTarget, options: VisitOptions): Promise<Visit> {
    checkOptions('credentials.visit', options, { show: is.list, signal: is.signal })
    const { host, wallet } = this.parts
    const shown = maskOf(options?.show)
    await host.fabric.targets.whenResolved(target, { signal: options?.signal, path: 'circuit' })
    const to = host.fabric.resolve(target)
    if (to === host.fabric.id) throw badOption('an agent cannot visit itself; name another one')
    if (!host.core.configuration.mesh.isOn) {
      const message = 'a visit takes an onion route through a mesh; start the agent with --mesh'
      throw new CredentialError('CREDENTIAL_ROUTE', message, { kind: 'usage' })
    }
    const signal = AbortSignal.any([this.#closing.signal, options.signal ?? []].flat())
    signal.throwIfAborted()
    requireGranted(wallet.toShow(wallet.today), shown)
    const ended = (session: Session) => void this.#visits.delete(session)
    const session = await beginVisit(this.parts, { to, shown, signal, ended })
    if (session.isOpen) this.#visits.add(session)
    return visitOver(session, host)
  }

  shownBy(from: AgentId): readonly CapabilityName[] | undefined {
    const visitor = this.#reception?.visitors.get(from)
    return visitor && capabilityNames(visitor.shown)
  }

  health(): readonly HealthLine[] {
    const { postQuantumPeers } = this.parts.host.core.configuration.session
    const isShut = this.#reception !== undefined && postQuantumPeers !== 'pin'
    return [...this.#walletHealth(), ...(isShut ? [keyRequired] : [])]
  }

  #walletHealth(): readonly HealthLine[] {
    const { wallet } = this.parts
    const { failure } = wallet
    const [check, mend] = ['credential', 'myelin credential']
    const reception = this.#reception
    const figures = {
      visitors: reception?.visitors.size ?? 0,
      turned_away: reception?.turnedAway ?? 0,
    }
    if (wallet.of(wallet.today) === undefined) {
      const state = reception !== undefined && failure !== undefined ? 'fault' : 'warning'
      const says = `there is no credential for today, so no visit can begin: ${failure ?? 'none was fetched yet'}`
      return [{ check, state, says, mend }]
    }
    if (failure !== undefined)
      return [{ check, state: 'warning', says: `the last fetch has failed: ${failure}`, mend }]
    return [{ check, state: 'ok', says: 'the credential of today is here', figures }]
  }

  /** A visitor cannot be recognised, so only its authority can shut it out. */
  async forgetPeer(peer: AgentId): Promise<RemainingParts> {
    for (const session of this.#visits) if (session.peer.agent === peer) void session.close()
    const note =
      'it can visit without its name for up to 26 hours after its certificate is revoked; at the authority, run: myelin ca revoke NAME'
    return { remaining: this.#reception ? [{ kind: 'anonymous visits', note }] : [], unchecked: [] }
  }

  end(): void {
    if (this.#reception !== undefined)
      throw peerFault(
        'the agent takes visits; empty the setting credentials.accept, and restart it',
      )
  }

  async close(): Promise<void> {
    this.#closing.abort(new CredentialError('CREDENTIAL_ROUTE', 'the agent is closing'))
    this.#reception?.[Symbol.dispose]()
    await Promise.all(Array.from(this.#visits, (session) => session.close()))
    await this.parts.wallet[Symbol.asyncDispose]()
    await this.parts.scheme[Symbol.asyncDispose]()
  }
}

function maskOf(show: readonly CapabilityName[] | undefined): number {
  const isName = (name: string) => Object.hasOwn(capabilityBits, name)
  if (Array.isArray(show) && show.length > 0 && show.every(isName)) return capabilityMaskOf(show)
  throw badOption(
    `show at least one of ${Object.keys(capabilityBits).join(', ')}, and nothing else`,
  )
}

function requireVerifiable({ core, guard, settings, logger }: CredentialHost): void {
  const { mesh, certificates, session } = core.configuration
  if (session.postQuantumPeers !== 'pin')
    logger.log('warn', 'visits-refused', {
      reason:
        'session.postQuantumPeers requires a key that no visitor of credentials.accept can prove',
    })
  if (!mesh.isOn) throw badOption('credentials.accept needs a mesh; start the agent with --mesh')
  if (certificates.organizations.length > 0 || certificates.trustDomain !== undefined)
    throw badOption(
      'a credential names no organization or trust domain, so visitors would get around certificates.organizations and certificates.trustDomain; empty these or credentials.accept',
    )
  const unknown = settings.credentials.roles.find(
    (role) => !Object.hasOwn(guard.rules.policy, role),
  )
  if (unknown === undefined) return
  const roles = Object.keys(guard.rules.policy).join(', ')
  throw badOption(
    `credentials.roles names "${unknown}", which the policy lacks; use one of ${roles}`,
  )
}

function badOption(message: string): CredentialError {
  return new CredentialError('CREDENTIAL_OPTION', message, { kind: 'usage' })
}
