// Proposals and their results. A proposal that was sent again because its fate was unknown may be in
// the log twice, and counts once. What is remembered for that is a part of the replicated state.

import { ByteReader, ByteWriter, concatBytes, emptyBytes, hexDecode, hexEncode } from '@myelin/base'
import { bytesPerStep, resultBytesMax, resultsRemembered, snapshotBytesMax } from '../limits.ts'
import type { CommandSender, Lookahead, StateMachine } from './ports.ts'

export const proposalIdBytes = 16

export class RememberedResults implements StateMachine {
  readonly #machine: StateMachine
  /** By the id of the proposal, the oldest first. */
  #results = new Map<string, Uint8Array>()
  /** The same ids in a ring, since a map finds its oldest key slowly after many deletions. */
  #ids: string[] = []
  #next = 0

  constructor(machine: StateMachine) {
    this.#machine = machine
  }

  /** The command begins with the id of the proposal. */
  apply(command: Uint8Array, index: number): Uint8Array {
    if (command.length < proposalIdBytes) return emptyBytes
    const id = hexEncode(command.subarray(0, proposalIdBytes))
    const known = this.#results.get(id)
    if (known !== undefined) return known
    const result = this.#machine.apply(command.subarray(proposalIdBytes), index)
    this.#results.set(
      id,
      result.length > resultBytesMax ? result.subarray(0, resultBytesMax) : result,
    )
    const oldest = this.#ids[this.#next]
    if (oldest !== undefined) this.#results.delete(oldest)
    this.#ids[this.#next] = id
    this.#next = (this.#next + 1) % resultsRemembered
    return result
  }

  screen(marked: Uint8Array, sender: CommandSender): Uint8Array | undefined {
    // A shorter id would shift all that follows it in a snapshot.
    if (marked.length < proposalIdBytes) return undefined
    if (this.#machine.screen === undefined) return marked
    const command = marked.subarray(proposalIdBytes)
    const screened = this.#machine.screen(command, sender)
    if (screened === command) return marked
    return screened && concatBytes(marked.subarray(0, proposalIdBytes), screened)
  }

  needsLookahead(marked: Uint8Array): boolean {
    return this.#machine.needsLookahead?.(marked.subarray(proposalIdBytes)) === true
  }

  /** Like `apply`, it skips a proposal that comes a second time. */
  lookahead(): Lookahead {
    const ahead = this.#machine.lookahead?.()
    const seen = new Set<string>()
    return {
      apply: (marked, index) => {
        const id = hexEncode(marked.subarray(0, proposalIdBytes))
        if (this.#results.has(id) || seen.has(id)) return
        seen.add(id)
        ahead?.apply(marked.subarray(proposalIdBytes), index)
      },
      resolve: (marked) => {
        const command = marked.subarray(proposalIdBytes)
        return concatBytes(marked.subarray(0, proposalIdBytes), ahead?.resolve(command) ?? command)
      },
    }
  }

  isSnapshot(snapshot: Uint8Array): boolean {
    const reader = new ByteReader(snapshot)
    readResults(reader)
    return reader.isValid && (this.#machine.isSnapshot?.(reader.rest()) ?? true)
  }

  resultOf(id: string): Uint8Array | undefined {
    return this.#results.get(id)
  }

  snapshot(): Uint8Array {
    return concatBytes(this.#encodeResults(), this.#machine.snapshot())
  }

  *snapshotSteps(): Generator<void, Uint8Array> {
    const machine = this.#machine
    const results = this.#encodeResults()
    const state = machine.snapshotSteps ? yield* machine.snapshotSteps() : machine.snapshot()
    const snapshot = new Uint8Array(results.length + state.length)
    snapshot.set(results)
    for (let at = 0; at < state.length; at += bytesPerStep) {
      if (at > 0) yield
      snapshot.set(state.subarray(at, at + bytesPerStep), results.length + at)
    }
    return snapshot
  }

  restore(snapshot: Uint8Array): void {
    const reader = new ByteReader(snapshot)
    this.#results = readResults(reader)
    this.#ids = [...this.#results.keys()]
    this.#next = this.#ids.length % resultsRemembered
    this.#machine.restore(reader.rest())
  }

  #encodeResults(): Uint8Array {
    const writer = new ByteWriter(64 * this.#results.size + 16).u32(this.#results.size)
    for (const [id, result] of this.#results)
      writer.put(hexDecode(id) ?? emptyBytes).bytes32(result)
    return writer.finish()
  }
}

function readResults(reader: ByteReader): Map<string, Uint8Array> {
  const results = new Map<string, Uint8Array>()
  for (let left = reader.u32(); left > 0 && reader.isValid; left -= 1)
    results.set(hexEncode(reader.take(proposalIdBytes)), reader.bytes32(snapshotBytesMax).slice())
  return results
}
