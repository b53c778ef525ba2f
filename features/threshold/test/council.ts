// Members in one process, with a real authority at the first of them. Tests can change what travels.

import assert from 'node:assert/strict'
import { type AuthorityAudit, CertificateAuthority } from '@myelin/authority'
import type { MemberLink } from '@myelin/authority/members'
import { silentLogger, utf8Decode } from '@myelin/base'
import { memoryStore, systemRandom as random, systemClock } from '@myelin/base/system'
import { Ed25519KeyPair } from '@myelin/crypto'
import { charterOf, rootSettings } from '@myelin/fixtures/certificates/threshold-samples'
import { agentIdOf, fileKeys } from '@myelin/identity'
import { encodeJson } from '../src/calls.ts'
import { thresholdControl } from '../src/feature/control.ts'
import { RegisterCluster } from '../src/feature/register-cluster.ts'
import { Founder } from '../src/founder.ts'
import { Ledger } from '../src/ledger.ts'
import { Member } from '../src/member.ts'
import { MemoryCluster } from './memory-cluster.ts'

// biome-ignore lint/suspicious/noExplicitAny: a liar changes any field.
type Json = Record<string, any>

export interface Passage {
  readonly from: string
  readonly to: string
  readonly call: Json
  deliver(call: Json): Promise<Json>
}

export const europe = {
  ...rootSettings,
  profile: 'intermediate',
  subject: { commonName: 'Europe' },
  parent: 'root',
  pathLength: 0,
  capabilities: 0x0f,
  policy: { hosts: ['example.org'] },
} as const

export class Council implements Disposable {
  /** Carries a call between two members, by their names. */
  carry = ({ call, deliver }: Passage): Promise<Json> => deliver(call)
  /** The operators that approve whatever they are shown. */
  approving: readonly string[]
  /** What is added to the time of day. */
  aheadMs = 0
  readonly clock = { ...systemClock, wallMs: () => Date.now() + this.aheadMs }
  readonly stores = new Map<string, ReturnType<typeof memoryStore>>()
  readonly charter: ReturnType<typeof charterOf>
  readonly cluster = new MemoryCluster()
  /** The member through which the authority signs. */
  founderName = 'ann'
  readonly #founders = new Map<string, Founder>()
  readonly #ids = new Map<string, string>()
  readonly #members = new Map<string, Member>()

  constructor(names: readonly string[], threshold: number) {
    this.approving = names
    for (const name of names) {
      this.#ids.set(name, agentIdOf(Ed25519KeyPair.generate(random).publicKey))
      this.stores.set(name, memoryStore())
    }
    this.charter = charterOf([...this.#ids.values()], threshold)
  }

  /** Resolves when all have approved the charter. The first name has to be ann. */
  static async open(names = ['ann', 'bob', 'cem'], threshold = 2): Promise<Council> {
    const council = new Council(names, threshold)
    for (const name of names) await council.start(name)
    await council.propose(council.charter.request)
    return council
  }

  get founder(): Founder {
    return this.#founders.get(this.founderName) as Founder
  }

  /** Starts an agent that is no member. */
  async add(name: string): Promise<void> {
    this.#ids.set(name, agentIdOf(Ed25519KeyPair.generate(random).publicKey))
    this.stores.set(name, memoryStore())
    this.approving = [...this.approving, name]
    await this.start(name)
  }

  /** Does what "myelin ca reshare" does at the first of these. Throws `Refusal`. */
  async reshare(names: readonly string[], threshold?: number): Promise<void> {
    const { changes } = this.#founders.get(names[0] as string) as Founder
    const members = names.map((name) => this.#ids.get(name) as string)
    const { change, isDone } = await changes.plan({ members, threshold })
    if (isDone) return
    await changes.propose(change)
    await this.#approveAll()
    await changes.run(change)
  }

  member(name: string): Member {
    return this.#members.get(name) as Member
  }

  /** Starts a member from its store, in place of the one that runs. */
  async start(name: string, passphrase?: string): Promise<void> {
    const store = this.stores.get(name) as ReturnType<typeof memoryStore>
    const self = this.#ids.get(name) as string
    const nameOf = (id: string) => [...this.#ids].find(([, own]) => own === id)?.[0] ?? id
    const ledger = await Ledger.open({ store, passphrase, random })
    this.#members.get(name)?.[Symbol.dispose]()
    const member = new Member({
      self,
      ledger,
      nameOf,
      random,
      clock: this.clock,
      logger: silentLogger,
      isTrusted: (peer) => nameOf(peer) !== peer,
      request: async (id, bytes) => {
        const to = nameOf(id)
        const deliver = (call: Json) => this.send(name, to, call)
        return encodeJson(await this.carry({ from: name, to, call: jsonOf(bytes), deliver }))
      },
    })
    this.#members.set(name, member)
    this.#founders.set(name, new Founder(member))
  }

  /** Calls a member directly, past the checks of the caller's own software. */
  async send(from: string, to: string, call: Json | Uint8Array): Promise<Json> {
    const { authority } = this.charter
    const bytes = call instanceof Uint8Array ? call : encodeJson({ authority, ...call })
    return jsonOf(await this.member(to).answer(this.#ids.get(from) ?? from, bytes))
  }

  async propose(request: string, name = this.founderName) {
    const founder = this.#founders.get(name) as Founder
    await founder.propose(this.charter.authority, request)
    await this.#approveAll()
    return await founder.propose(this.charter.authority, request)
  }

  /** Calls a control method, as a command of the operator does. */
  async control(name: string, method: string, params: Json): Promise<Json> {
    const member = this.member(name)
    const register = new RegisterCluster(member, this.cluster)
    const slot = { open: async () => ({ member, founder: this.#founders.get(name), register }) }
    return await (thresholdControl.calls as Json)[method](params, { slot })
  }

  /** The default is the present founder. */
  linkOf(name?: string): MemberLink {
    const call = async (method: string, params: Json) => {
      if (method === 'threshold-propose') {
        const proposal = await this.propose(params.request, name)
        // A member that makes a replica does not wait for the others.
        if (!params.request.includes('"replication"'))
          assert.deepEqual(proposal.approved.length >= proposal.needed, true)
        return proposal
      }
      return await this.control(name ?? this.founderName, method, params)
    }
    return { authority: this.charter.authority, call } as MemberLink
  }

  openAuthority(
    path = ':memory:',
    name?: string,
    audit?: AuthorityAudit,
  ): Promise<CertificateAuthority> {
    const members = this.linkOf(name)
    const keys = fileKeys({ store: memoryStore(), passphrase: undefined, random })
    return CertificateAuthority.open({ path, keys, members, audit, clock: this.clock })
  }

  async #approveAll(): Promise<void> {
    for (const { approvals } of this.approving.map((name) => this.member(name)))
      for (const one of approvals.waiting) await approvals.approve(one.id, one.request)
  }

  [Symbol.dispose](): void {
    for (const member of this.#members.values()) member[Symbol.dispose]()
  }
}

function jsonOf(bytes: Uint8Array): Json {
  return JSON.parse(utf8Decode(bytes) as string)
}
