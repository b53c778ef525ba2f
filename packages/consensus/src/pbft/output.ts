// What a PBFT node wants its shell to do.

import type { NodeId } from '../raft/membership.ts'
import type { Batch, Evidence, PbftMessage, PbftRecord } from './messages.ts'

export interface Outgoing {
  readonly to: NodeId
  readonly message: PbftMessage
}

/** A request that took effect, or had done so before it was sent again. */
export interface PbftResult {
  readonly client: NodeId
  readonly number: number
  readonly result: Uint8Array
}

export interface Execution {
  readonly sequence: number
  readonly batch: Batch
}

export interface PbftReady {
  /** Save them first, after all that came before. */
  readonly records: readonly PbftRecord[]
  /** Can be sent at once. */
  readonly messages: readonly Outgoing[]
  /** Send them when these records, and all earlier ones, are on the disk. */
  readonly afterSave: readonly Outgoing[]
  /** The batches that took effect, in this order. */
  readonly executed: readonly Execution[]
  readonly results: readonly PbftResult[]
  /** Proofs that members have lied. */
  readonly evidence: readonly Evidence[]
}

export class Output {
  readonly #id: NodeId
  /** Who gets what is for all. */
  members: readonly NodeId[]
  #records: PbftRecord[] = []
  /** Records that wait for the next write, or for `flush`. */
  #deferred: PbftRecord[] = []
  #messages: Outgoing[] = []
  #afterSave: Outgoing[] = []
  #executed: Execution[] = []
  #results: PbftResult[] = []
  #evidence: Evidence[] = []

  constructor(id: NodeId, members: readonly NodeId[]) {
    this.#id = id
    this.members = members
  }

  get isEmpty(): boolean {
    const sent = this.#messages.length + this.#afterSave.length + this.#records.length
    return sent + this.#executed.length + this.#results.length + this.#evidence.length === 0
  }

  save(record: PbftRecord): void {
    this.flush()
    this.#records.push(record)
  }

  /** For a record that is not worth a write of its own. */
  saveLater(record: PbftRecord): void {
    this.#deferred.push(record)
  }

  flush(): void {
    if (this.#deferred.length > 0) this.#records.push(...this.#deferred.splice(0))
  }

  send(to: NodeId, message: PbftMessage): void {
    this.#messages.push({ to, message })
  }

  /** Sends to all other members. */
  tell(message: PbftMessage): void {
    for (const to of this.members) if (to !== this.#id) this.send(to, message)
  }

  /** For messages that promise what is being saved. */
  promise(to: NodeId, message: PbftMessage): void {
    this.#afterSave.push({ to, message })
  }

  /** Its own promises count for a member as those of others do: when they are on disk. */
  promiseAll(message: PbftMessage): void {
    for (const to of this.members) this.promise(to, message)
  }

  answer(result: PbftResult): void {
    this.#results.push(result)
  }

  accuse(evidence: Evidence): void {
    this.#evidence.push(evidence)
  }

  executed(execution: Execution): void {
    this.#executed.push(execution)
  }

  take(): PbftReady {
    if (this.#records.length > 0) this.flush()
    const ready = {
      records: this.#records,
      messages: this.#messages,
      afterSave: this.#afterSave,
      executed: this.#executed,
      results: this.#results,
      evidence: this.#evidence,
    }
    this.#records = []
    this.#messages = []
    this.#afterSave = []
    this.#executed = []
    this.#results = []
    this.#evidence = []
    return ready
  }
}
