// Applies the rule for post-quantum keys to peers with and without a session, and pins what they prove.

import { RecentMap } from '@myelin/base'
import { isFipsMode } from '@myelin/crypto'
import type { SecurityLog } from '@myelin/guard'
import type { PostQuantumPin } from '@myelin/home'
import type { AgentId } from '@myelin/identity'
import { type CertifiedKey, decodeCertificate } from '@myelin/identity/x509'
import type { Candidate, Credentials, Session } from '@myelin/session'
import type { FactParts } from './peer-facts.ts'
import {
  type DatedKey,
  newPin,
  type PostQuantumFault,
  type PostQuantumRule,
  type ProvedKey,
  postQuantumFault,
  replacementPin,
} from './post-quantum-rule.ts'

export interface KeyCheckParts extends FactParts {
  readonly postQuantum: PostQuantumRule
  readonly log: SecurityLog
}

const unpinnedMax = 4096

export class PostQuantumCheck {
  readonly #parts: KeyCheckParts
  /** The keys that callers of a dark domain have proved. */
  readonly #unpinned = new RecentMap<AgentId, string>(unpinnedMax)

  constructor(parts: KeyCheckParts) {
    this.#parts = parts
  }

  /** Judges what a handshake has proved, and raises an alert for a fault. */
  ofSession(session: Candidate | Session): PostQuantumFault | undefined {
    const { agent } = session.peer
    if (this.#parts.postQuantum.pins.get(agent)?.certifiedMs !== undefined)
      this.#replacePin(agent, this.#certifiedKey(agent))
    return this.#alerted(this.#provedBy(session), session.remoteAddress)
  }

  /** The same for a protocol that proves no key. */
  withoutProof(
    agent: AgentId,
    shown: CertifiedKey | undefined,
    address: string,
  ): PostQuantumFault | undefined {
    const certified = shown ?? this.#certifiedKey(agent)
    return this.#alerted({ agent, key: undefined, certified }, address)
  }

  /** Judges an agent as if it proved the key that its pin or its certificate names. */
  ofAbsent(agent: AgentId): PostQuantumFault | undefined {
    const { postQuantum } = this.#parts
    const pinned = postQuantum.pins.get(agent)?.key
    if (pinned === undefined && postQuantum.peers === 'pin') return undefined
    const certified = this.#certifiedKey(agent)
    this.#replacePin(agent, certified)
    const key = certified?.key ?? pinned ?? this.#unpinned.peek(agent)
    // A session gets this answer too, unless it brings a post-quantum certificate.
    if (key === undefined && postQuantum.peers === 'require-known')
      return 'post_quantum_key_unknown'
    return postQuantumFault(postQuantum, { agent, key, certified })
  }

  /** Resolves when the pin is on disk, or holds in memory alone. Undefined if there is none to add. */
  pin(candidate: Candidate): Promise<void> | undefined {
    const { postQuantum, trust, vouch, visitors } = this.#parts
    const pin = newPin(postQuantum, this.#provedBy(candidate))
    if (pin === undefined) return undefined
    const { agent, key } = pin
    // Any number of strangers may call a dark domain or visit a site.
    const isStranger = trust.get(agent) === undefined && postQuantum.pins.get(agent) === undefined
    if (!candidate.isInitiator && isStranger && (vouch?.(agent) ?? visitors?.of(agent))) {
      this.#unpinned.take(agent, () => key)
      return undefined
    }
    return this.#put(pin)
  }

  /** A certificate that others have brought ends the old key before the new one is proved. */
  #replacePin(agent: AgentId, certified: DatedKey | undefined): void {
    const { pins } = this.#parts.postQuantum
    if (replacementPin(pins, agent, certified) === undefined) return
    // Another process may have set a manual pin a moment ago.
    pins.refresh()
    const pin = replacementPin(pins, agent, certified)
    if (pin !== undefined) void this.#put(pin)
  }

  #put(pin: PostQuantumPin): Promise<void> {
    const { postQuantum, log } = this.#parts
    const { agent, key } = pin
    return postQuantum.pins.put(pin).then(
      () => log.record({ kind: 'post-quantum-pinned', severity: 'info', agent, detail: key }),
      () => log.record({ kind: 'post-quantum-not-kept', severity: 'warning', agent }),
    )
  }

  #provedBy({ peer: { agent }, postQuantumKey, credentials }: Candidate | Session): ProvedKey {
    return { agent, key: postQuantumKey, certified: this.#certifiedKey(agent, credentials) }
  }

  /** A peer that shows no certificate is admitted by its last one, so the key in that one counts. */
  #certifiedKey(agent: AgentId, shown?: Credentials): DatedKey | undefined {
    const { certificates, known } = this.#parts
    // In FIPS mode no peer is asked for a proof, so the genuine one would be refused.
    if (isFipsMode()) return undefined
    const credentials = shown ?? known?.get(agent)
    const certified = certificates?.peers.certifiedKey(agent, credentials)
    const leaf = certified && credentials?.chain[0] && decodeCertificate(credentials.chain[0])
    return certified && leaf?.ok ? { ...certified, certifiedMs: leaf.value.notBeforeMs } : certified
  }

  #alerted(proved: ProvedKey, detail: string): PostQuantumFault | undefined {
    const { postQuantum, log } = this.#parts
    const reason = postQuantumFault(postQuantum, proved)
    const { agent } = proved
    if (reason !== undefined)
      log.record({ kind: 'post-quantum-refused', severity: 'alert', agent, reason, detail })
    return reason
  }
}
