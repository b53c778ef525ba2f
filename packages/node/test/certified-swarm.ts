// An authority, and agents with certificates of it, for tests.

import { CertificateAuthority, type IssuedCertificate } from '@myelin/authority'
import type { Clock } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { AgentKeys, fileKeys, type KeyAlgorithm, MemoryKey, saveAgentKeys } from '@myelin/identity'
import {
  type CertificateVerifier,
  certificateProfiles,
  encodeAgentBinding,
  encodePem,
  networkUri,
} from '@myelin/identity/x509'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'

export const network = '123e4567-e89b-12d3-a456-426614174000'

export interface AgentOptions extends CreateAgentOptions {
  readonly capabilities?: number
  readonly lifetimeMs?: number
  /** Another agent's certificate, or none. */
  readonly shows?: CertifiedAgent | 'nothing'
  readonly organization?: string
  /** Its certificate serves in TLS, too. */
  readonly hasKey?: boolean
  readonly network?: string
}

export interface CertifiedAgent {
  readonly agent: NodeAgent
  readonly keys: AgentKeys
  readonly issued: IssuedCertificate
  readonly chain: string
}

let swarms = 0

export class CertifiedSwarm implements AsyncDisposable {
  readonly authority: CertificateAuthority
  readonly anchors: string
  readonly #clock: Clock
  readonly #agents: NodeAgent[] = []
  readonly #number: number

  private constructor(authority: CertificateAuthority, clock: Clock) {
    this.authority = authority
    this.#clock = clock
    this.anchors = encodePem(
      'CERTIFICATE',
      authority.issuers.all()[0]?.certificate.encoded as Uint8Array,
    )
    swarms += 1
    this.#number = swarms
  }

  /** `url`: where its lists would be. */
  static async open(
    clock: Clock = systemClock,
    url?: string,
    algorithm: KeyAlgorithm = 'ecdsa-p256',
  ): Promise<CertifiedSwarm> {
    const keys = fileKeys({ store: memoryStore(), passphrase: undefined, random: systemRandom })
    const authority = await CertificateAuthority.open({ path: ':memory:', keys, clock, url })
    const common = { algorithm, capabilities: 0xff, policy: {} } as const
    await authority.createIssuer('root', {
      ...common,
      profile: 'root',
      subject: { commonName: 'Example Root' },
      lifetimeMs: certificateProfiles.root.lifetimeMs,
    })
    await authority.createIssuer('europe', {
      ...common,
      profile: 'intermediate',
      parent: 'root',
      subject: { commonName: 'Example Europe' },
      lifetimeMs: certificateProfiles.intermediate.lifetimeMs,
    })
    return new CertifiedSwarm(authority, clock)
  }

  /** Another certificate for an agent, as if it were its first. */
  async issue(name: string, keys: AgentKeys): Promise<Pick<CertifiedAgent, 'issued' | 'chain'>> {
    const key = MemoryKey.generate('ecdsa-p256')
    const issued = await this.authority.issue({
      profile: 'agent',
      subject: { commonName: name },
      altNames: [{ kind: 'uri', value: networkUri(network) }],
      publicKey: key.publicKey,
      agentBinding: await encodeAgentBinding(keys, key.publicKey),
      capabilities: 0xff,
    })
    if (!issued.ok) throw new Error(issued.fault)
    return { issued: issued.value, chain: pemOf(issued.value) }
  }

  /** An agent that accepts every certificate of the authority, and listens under its name. */
  async agent(name: string, options: AgentOptions = {}): Promise<CertifiedAgent> {
    const { capabilities = 0xff, lifetimeMs, shows, organization, hasKey, ...others } = options
    const { network: net = network, store = memoryStore(), ...rest } = others
    const keys = AgentKeys.generate(systemRandom)
    await saveAgentKeys(keys, { store, random: systemRandom })
    const key = MemoryKey.generate('ecdsa-p256')
    const issued = await this.authority.issue({
      profile: 'agent',
      subject: { commonName: name, ...(organization === undefined ? {} : { organization }) },
      altNames: [{ kind: 'uri', value: networkUri(net) }],
      publicKey: key.publicKey,
      agentBinding: await encodeAgentBinding(keys, key.publicKey),
      capabilities,
      lifetimeMs,
    })
    if (!issued.ok) throw new Error(issued.fault)
    const own = pemOf(issued.value)
    const chain = shows === 'nothing' ? undefined : (shows?.chain ?? own)
    const agent = await createAgent({
      name,
      store,
      clock: this.#clock,
      listen: [`/memory/certified-${this.#number}-${name}`],
      ...rest,
      certificates: {
        admission: 'accept',
        anchors: this.anchors,
        chain,
        key: hasKey ? encodePem('PRIVATE KEY', key.exportPkcs8()) : undefined,
        ...rest.certificates,
      },
    })
    this.#agents.push(agent)
    return { agent, keys, issued: issued.value, chain: own }
  }

  /** The chain of a certificate for the same agent with a new key. */
  async renew({ issued, keys }: CertifiedAgent): Promise<string> {
    const { publicKey } = MemoryKey.generate('ecdsa-p256')
    const agentBinding = await encodeAgentBinding(keys, publicKey)
    const { serialNumber } = issued.certificate
    const renewed = await this.authority.renew(serialNumber, { publicKey, agentBinding })
    if (!renewed.ok) throw new Error(renewed.fault)
    return pemOf(renewed.value)
  }

  /** Revokes, and brings the new list to a verifier. */
  async revoke(
    { issued }: CertifiedAgent,
    ...verifiers: readonly CertificateVerifier[]
  ): Promise<void> {
    const list = await this.authority.revoke(issued.certificate.serialNumber, 'keyCompromise')
    if (!list.ok) throw new Error(list.fault)
    for (const verifier of verifiers) verifier.updateCrl(list.value.encoded)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#agents.map((agent) => agent.close({ drainMs: 0 })))
    this.authority[Symbol.dispose]()
  }
}

function pemOf({ chain }: IssuedCertificate): string {
  return chain.map((one) => encodePem('CERTIFICATE', one)).join('')
}

/** Resolves to the code of the next session that ends. */
export function nextEnd(agent: NodeAgent): Promise<string> {
  return new Promise((resolve) => {
    const watch = agent.watchPeers((event) => {
      if (event.kind !== 'disconnected') return
      watch[Symbol.dispose]()
      resolve(event.code)
    })
  })
}

/** The address of an agent, with its id. */
export function addressOf({ agent }: CertifiedAgent): string {
  return agent.addresses[0] as string
}
