// How much a member has in progress. It holds back further proposals, so that a burst fills neither the
// links nor the log, and small ones such as the renewal of a lock pass the large ones that wait.

import { largeProposalBytes, proposalBytesMin, slowLinkBytesPerMs, windowBytes } from '../limits.ts'

interface Proposal {
  readonly command: Uint8Array
}

interface Lane<Item> {
  readonly held: Set<Item>
  /** A set finds its first item slowly after many deletions, and an iterator goes on where it was. */
  next: Iterator<Item> | undefined
  bytes: number
  readonly bytesMax: number
}

export class SendWindow<Item extends Proposal> {
  readonly #small: Lane<Item>
  readonly #large: Lane<Item>
  #allBytes = 0

  /** `largeBytesMax` is the room for large proposals. The last one to begin may exceed it. */
  constructor(largeBytesMax = windowBytes) {
    this.#small = { held: new Set(), next: undefined, bytes: 0, bytesMax: windowBytes }
    this.#large = { held: new Set(), next: undefined, bytes: 0, bytesMax: largeBytesMax }
  }

  /** How long a slow link needs for all proposals that have not ended, in ms. */
  get travelMs(): number {
    return this.#allBytes / slowLinkBytesPerMs
  }

  get isHolding(): boolean {
    return this.#small.held.size + this.#large.held.size > 0
  }

  /** Returns true if the proposal may begin at once. Otherwise `admitted` yields it later. */
  add(item: Item): boolean {
    const lane = this.#laneOf(item)
    const hasRoom = lane.held.size === 0 && lane.bytes < lane.bytesMax
    this.#allBytes += item.command.length
    if (hasRoom) lane.bytes += costOf(item)
    else lane.held.add(item)
    return hasRoom
  }

  /** The proposals that may begin now. Those of one size keep their order. */
  *admitted(): Generator<Item> {
    for (const lane of [this.#small, this.#large])
      while (lane.held.size > 0 && lane.bytes < lane.bytesMax) {
        lane.next ??= lane.held.values()
        const item = lane.next.next().value as Item
        lane.held.delete(item)
        if (lane.held.size === 0) lane.next = undefined
        lane.bytes += costOf(item)
        yield item
      }
  }

  /** A proposal has ended, whether it had begun or not. */
  remove(item: Item): void {
    const lane = this.#laneOf(item)
    this.#allBytes -= item.command.length
    if (!lane.held.delete(item)) lane.bytes -= costOf(item)
  }

  #laneOf({ command }: Item): Lane<Item> {
    return command.length > largeProposalBytes ? this.#large : this.#small
  }
}

function costOf({ command }: Proposal): number {
  return Math.max(command.length, proposalBytesMin)
}
