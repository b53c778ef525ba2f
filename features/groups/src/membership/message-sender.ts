// Encrypts this member's messages in the present epoch, with what other members need to forward them.

import type { AgentId } from '@myelin/identity'
import type { Forwarder } from '../delivery/forwarder.ts'
import type { MemberWork } from '../delivery/member-work.ts'
import type { Resender } from '../delivery/resender.ts'
import type { GroupIdentity } from '../member.ts'
import { encodeHeader, signProvenance } from '../messages/provenance.ts'
import { sealLetter, type Unsealed } from '../messages/sealing.ts'
import type { Changes } from '../storage/group-records.ts'
import type { Epochs } from './epochs.ts'
import { numberOf } from './tenures.ts'

export interface SenderParts {
  readonly group: string
  readonly identity: GroupIdentity
  readonly epochs: Epochs
  readonly resender: Resender
  readonly forwarder: Forwarder
}

export class MessageSender {
  readonly #work: MemberWork
  readonly #parts: SenderParts

  constructor(work: MemberWork, parts: SenderParts) {
    this.#work = work
    this.#parts = parts
  }

  /** Sends a new message, and keeps it until its readers have confirmed it. Returns them. */
  async send(id: string, letter: Unsealed, changes: Changes): Promise<AgentId[]> {
    const { group, identity, epochs, resender, forwarder } = this.#parts
    const { plaintext, readers } = letter
    const provenance = { epoch: numberOf(epochs.current), after: forwarder.predecessors }
    const isNeeded = epochs.agents.size > 2 || provenance.after.length > 0
    const signed = isNeeded
      ? await signProvenance(identity, provenance, { group, letter: plaintext })
      : undefined
    const header = signed && encodeHeader(signed, readers)
    const to = await this.#seal({ plaintext, readers, header }, changes)
    resender.provenances.set(id, signed, changes)
    resender.sent({ id, plaintext }, to, changes)
    return to
  }

  /** Sends a message again whose epoch was undone. */
  async repeat(id: string, letter: Unsealed, changes: Changes): Promise<void> {
    const header = this.#parts.resender.provenances.headerOf(id, letter.readers)
    await this.#seal({ ...letter, header }, changes)
  }

  async #seal(letter: Unsealed, changes: Changes): Promise<AgentId[]> {
    const { current, parts } = this.#parts.epochs
    const sealed = await sealLetter(current, letter, parts.suite)
    for (const { to, body } of sealed) this.#work.post(to, { kind: 'message', body }, changes)
    return sealed.flatMap(({ to }) => to)
  }
}
