// Networks with certificates of one authority, and doors for them, for tests.

import { createPrivateKey } from 'node:crypto'
import { type Clock, silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { Deliverable } from '@myelin/fabric'
import { type NnpAdmission, type NnpEndpoint, nnpEndpoint } from '@myelin/gateway'
import { Guard, type Rates, SecurityLog } from '@myelin/guard'
import { type AgentId, type CapabilityMask, MemoryKey } from '@myelin/identity'
import {
  CertificateVerifier,
  encodeName,
  encodePem,
  makeCertificate,
  networkUri,
} from '@myelin/identity/x509'

export interface Network {
  readonly network: string
  readonly key: string
  readonly cert: string
}

const rootName = { commonName: 'Test Root' }

export class Authority {
  readonly #key: MemoryKey
  readonly root: Uint8Array
  #serial = 1

  private constructor(key: MemoryKey, root: Uint8Array) {
    this.#key = key
    this.root = root
  }

  static async create(): Promise<Authority> {
    const key = MemoryKey.generate('ecdsa-p256')
    const own = { profile: 'root', subject: rootName, publicKey: key.publicKey } as const
    const issuer = { subject: encodeName(rootName), key }
    const serialNumber = Uint8Array.of(1)
    return new Authority(key, await makeCertificate({ ...own, serialNumber, ...times() }, issuer))
  }

  /** The network's own key is Ed25519, so its certificate names an agent by itself. */
  async issue(network: string, capabilities: CapabilityMask): Promise<Network> {
    const key = MemoryKey.generate('ed25519')
    this.#serial += 1
    const certificate = await makeCertificate(
      {
        profile: 'client',
        subject: { commonName: 'network' },
        altNames: [{ kind: 'uri', value: networkUri(network) }],
        publicKey: key.publicKey,
        serialNumber: Uint8Array.of(this.#serial),
        capabilities,
        ...times(),
      },
      { subject: encodeName(rootName), key: this.#key },
    )
    return {
      network,
      key: keyPem(key),
      cert: encodePem('CERTIFICATE', certificate),
    }
  }
}

function keyPem(key: MemoryKey): string {
  const der = Buffer.from(key.exportPkcs8())
  const secret = createPrivateKey({ key: der, type: 'pkcs8', format: 'der' })
  return secret.export({ type: 'pkcs8', format: 'pem' }).toString()
}

function times() {
  const nowMs = Date.now()
  return { notBeforeMs: nowMs - 60_000, notAfterMs: nowMs + 3_600_000 }
}

export interface TakenMessage {
  readonly type: string
  readonly payload: Uint8Array
  readonly from: AgentId
  readonly message: Deliverable
}

export interface Place extends AsyncDisposable {
  readonly door: NnpEndpoint
  readonly log: SecurityLog
  readonly taken: TakenMessage[]
  readonly verifier: CertificateVerifier
}

export interface PlaceOptions {
  readonly claims?: CapabilityMask
  readonly clock?: Clock
  /** False: messages are neither answered nor released until the test does it. */
  readonly releases?: boolean
  readonly rates?: Rates
}

/** A door that lets in whoever has a certificate of the authority. */
export function placeOf(authority: Authority, own: Network, options: PlaceOptions = {}): Place {
  const { claims = 0xff, clock = systemClock, releases = true, rates } = options
  const log = new SecurityLog(clock, silentLogger)
  const guard = new Guard({ clock, log, rates })
  const verifier = new CertificateVerifier({ clock, anchors: [authority.root] })
  const admission: NnpAdmission = {
    admit: ({ chain, role }) => {
      const verified = verifier.verify(chain, { purpose: role })
      if (!verified.ok) return verified
      const { agent, network, capabilities } = verified.value
      if (agent === undefined || network === undefined) return { ok: false, fault: 'no_network' }
      const gate = (capabilities: CapabilityMask) =>
        guard.gate(agent, { roles: ['member'], capabilities })
      return { ok: true, value: { agent, network, capabilities, gate } }
    },
    watch: (changed) => verifier.watch(changed),
  }
  const taken: TakenMessage[] = []
  const { network, key, cert } = own
  const door = nnpEndpoint({
    clock,
    log,
    own: { network, name: 'test', layers: [2, 1], capabilities: claims },
    admission,
    tls: { key, cert },
    receive: (message, from, gate) => {
      if (gate.incoming(message.type, message.payload.length) !== 'allowed') {
        message.fail(3, 'forbidden')
        message.release()
        return
      }
      taken.push({ type: message.type, payload: message.payload, from, message })
      if (releases) message.release()
    },
  })
  return { door, log, taken, verifier, [Symbol.asyncDispose]: () => door.close() }
}
