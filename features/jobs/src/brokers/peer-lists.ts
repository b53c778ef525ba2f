// With invitations, a worker does not know the one that it replaces. So each submitter signs the list of
// the agents that it trusts, with their roles, and stores it in the broker.
//
//   document = list ‖ proof, signed in the form of a result (result-proof.ts) with the fence 0

import { Mutex, RecentMap, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { hasCode } from '../errors.ts'
import { spanMsMax } from '../limits.ts'
import { checkResult, proofBytesMax, resultLeaf } from '../result-proof.ts'
import { bytes, decodeField, encodeField, listOf, record, text, whole } from '../rpc/fields.ts'
import type { BrokerLink } from './broker-link.ts'
import { agentField } from './job-record.ts'
import { credentialsMs, listedPeersMax, peerListsMax } from './limits.ts'

export interface ListedPeer {
  readonly agent: AgentId
  readonly roles: readonly string[]
}

export interface PeerListParts {
  readonly self: AgentId
  /** The agents that this one trusts, the latest last. It is the same object until they may have changed. */
  peers(): readonly ListedPeer[]
  sign(leaf: Uint8Array): Promise<Uint8Array>
}

interface PeerList {
  readonly atMs: number
  readonly peers: readonly ListedPeer[]
}

const [noJob, task] = ['0'.repeat(32), sha256(utf8Encode('myelin job peers\0'))]
const peerField = record<ListedPeer>({ agent: agentField, roles: listOf(text(1024), 1024) })
const listField = record<PeerList>({ atMs: whole(), peers: listOf(peerField, listedPeersMax) })
const documentField = record({ list: bytes(2 ** 24), proof: bytes(proofBytesMax) })

export class PeerLists {
  readonly #link: BrokerLink
  readonly #parts: PeerListParts
  /** The newest list of each submitter that this agent has seen, and when it has last looked. */
  readonly #seen = new RecentMap<string, { list?: PeerList; readMs: number }>(peerListsMax)
  /** What was last compared with the broker. */
  #compared: { readonly peers: readonly ListedPeer[]; readonly atMs: number } | undefined
  readonly #syncMutex = new Mutex()
  #syncing: Promise<void> = Promise.resolve()
  #hasSubmitted = false

  constructor(link: BrokerLink, parts: PeerListParts) {
    this.#link = link
    this.#parts = parts
    link.resets.add(() => {
      this.#compared = undefined
    })
  }

  heard(announcement: string): void {
    const [kind, name = ''] = announcement.split(' ')
    const seen = kind === 'peers' ? this.#seen.peek(name) : undefined
    if (seen !== undefined) seen.readMs = -Infinity
  }

  /** Resolves when the broker has the list of this agent. Call it before a job is submitted. */
  publish(): Promise<void> {
    if (!this.#hasSubmitted) this.#compared = undefined
    this.#hasSubmitted = true
    return this.sync()
  }

  /** Keeps the list up to date, also one that an earlier process has stored. */
  sync(): Promise<void> {
    const [peers, atMs] = [this.#parts.peers(), this.#link.clock.monotonicMs()]
    if (this.#compared?.peers === peers && atMs - this.#compared.atMs < credentialsMs)
      return this.#syncing
    this.#compared = { peers, atMs }
    const store = (): Promise<void> => this.#store(peers.slice(-listedPeersMax))
    this.#syncing = this.#syncMutex.run(store).catch((error) => {
      this.#compared = undefined
      // The jobs in a full broker have to go on.
      if (!hasCode(error, 'JOB_FULL')) throw error
    })
    return this.#syncing
  }

  /** The roles that a submitter gives an agent. */
  async rolesOf(agent: AgentId, submitter: AgentId): Promise<readonly string[] | undefined> {
    const seen = this.#seen.take(this.#nameOf(submitter), () => ({ readMs: -Infinity }))
    const find = (): ListedPeer | undefined => seen.list?.peers.find((one) => one.agent === agent)
    const nowMs = this.#link.clock.monotonicMs()
    if (find() === undefined || nowMs - seen.readMs >= credentialsMs) {
      const list = await this.#read(submitter)
      // An old list that was put back may name an agent that is removed.
      if (list !== undefined && list.atMs > (seen.list?.atMs ?? 0)) seen.list = list
      seen.readMs = nowMs
    }
    return find()?.roles
  }

  async #store(peers: readonly ListedPeer[]): Promise<void> {
    const [link, { self, sign }] = [this.#link, this.#parts]
    const stored = await this.#read(self)
    if (stored === undefined && !this.#hasSubmitted) return
    if (JSON.stringify(stored?.peers ?? []) === JSON.stringify(peers)) return
    const atMs = Math.max(link.clock.wallMs(), (stored?.atMs ?? 0) + 1)
    const list = encodeField(listField, { atMs, peers })
    const proof = await sign(resultLeaf(noJob, 0, task, list))
    const name = this.#nameOf(self)
    const sealed = link.key.seal(`document ${name}`, encodeField(documentField, { list, proof }))
    await link.use((broker) => broker.putDocument(name, sealed, atMs + spanMsMax))
    link.broker.announce(`peers ${name}`)
  }

  async #read(submitter: AgentId): Promise<PeerList | undefined> {
    const name = this.#nameOf(submitter)
    const sealed = await this.#link.use((broker) => broker.document(name))
    const plain = this.#link.key.open(`document ${name}`, sealed)
    const { list, proof } = (plain && decodeField(documentField, plain)) ?? {}
    const proven = list && proof && checkResult(proof, { id: noJob, task, result: list })
    const isSigned = list !== undefined && proven?.ok === true && proven.value.worker === submitter
    return isSigned ? decodeField(listField, list) : undefined
  }

  #nameOf(submitter: AgentId): string {
    return this.#link.key.nameOf(`peers ${submitter}`)
  }
}
