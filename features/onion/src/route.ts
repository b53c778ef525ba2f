// The caller's side of an onion route: the layers of all agents on it. Pure.

import type { Random } from '@myelin/base'
import { type Command, dataBytesAt, decodeCommand, encodeCommand } from './command.ts'
import type { HopKeys } from './hop-keys.ts'
import { contentBytesAt, HopLayers, padBytes, padCell } from './layer.ts'
import { onionHopsMax } from './limits.ts'

/** A command of one of the agents on the route. */
export interface FromHop extends Command {
  readonly place: number
}

/**
 * The place of the far end after `join`. Its cells fit in those of any last agent, so both ends need not
 * know how long the other's route is.
 */
const farPlace = onionHopsMax

export class OnionRoute {
  readonly #hops: HopLayers[] = []
  readonly #random: Random
  #far: HopLayers | undefined

  constructor(random: Random) {
    this.#random = random
  }

  get length(): number {
    return this.#hops.length
  }

  /** How much data fits in one cell. */
  get dataBytes(): number {
    return dataBytesAt(this.#end)
  }

  add(keys: HopKeys): void {
    this.#hops.push(new HopLayers(keys, this.#hops.length))
  }

  /**
   * The last agent has joined the route with that of another agent. From now on, commands go there and come
   * from there, within a layer that only the two can open.
   */
  join(keys: HopKeys): void {
    this.#far = new HopLayers(keys, farPlace)
  }

  /** Returns the cell that brings a command to the agent at a place, by default the far end. */
  seal(command: Command, place: number = this.#end): Uint8Array {
    const isFar = place === farPlace
    const last = isFar ? this.#hops.length - 1 : place
    let content = encodeCommand(command, place)
    if (isFar) content = this.#sealFar(content, last)
    for (let at = last; at >= 0; at -= 1)
      content = (this.#hops[at] as HopLayers).forward.seal({ isHere: at === place, content })
    return padCell(content, this.#random)
  }

  /** Returns undefined if an agent has changed the cell. The route is of no use then. */
  open(cell: Uint8Array): FromHop | undefined {
    let content = cell
    for (const [place, { backward }] of this.#hops.entries()) {
      const opened = backward.open(content)
      if (opened === undefined) return undefined
      if (opened.isHere) return withPlace(decodeCommand(opened.content), place)
      content = opened.content
    }
    const far = this.#far?.backward.open(content)
    return far && withPlace(decodeCommand(far.content), farPlace)
  }

  get #end(): number {
    return this.#far === undefined ? this.#hops.length - 1 : farPlace
  }

  #sealFar(content: Uint8Array, last: number): Uint8Array {
    const sealed = (this.#far as HopLayers).forward.seal({ isHere: true, content })
    return padBytes(sealed, contentBytesAt(last), this.#random)
  }
}

function withPlace(command: Command | undefined, place: number): FromHop | undefined {
  return command && { ...command, place }
}
