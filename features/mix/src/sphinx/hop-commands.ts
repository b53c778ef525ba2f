// What a node of a Katzenpost mixnet finds in its slot of a Sphinx header: commands one after the other, each
// with its number in front, and zeros up to the end of the slot.

import { ByteReader, ByteWriter } from '@myelin/base'

export const nodeIdBytes = 32
export const macBytes = 32
export const replyIdBytes = 16

export type HopCommand =
  /** Hold the packet back. */
  | { readonly kind: 'delay'; readonly delayMs: number }
  /** Pass it on, with this MAC in its header. */
  | { readonly kind: 'next'; readonly node: Uint8Array; readonly mac: Uint8Array }
  /** It has arrived, and is for this recipient. */
  | { readonly kind: 'recipient'; readonly id: Uint8Array }
  /** It is the answer that came by the reply block with this id. */
  | { readonly kind: 'reply'; readonly id: Uint8Array }

const numbers = { end: 0, next: 1, recipient: 2, reply: 3, delay: 0x80 } as const

export function encodeHopCommand(command: HopCommand): Uint8Array {
  const writer = new ByteWriter().u8(numbers[command.kind])
  if (command.kind === 'delay') writer.u32(command.delayMs)
  else if (command.kind === 'next') writer.put(command.node).put(command.mac)
  else writer.put(command.id)
  return writer.finish()
}

/** Returns undefined if the slot has anything else in it. */
export function decodeHopCommands(slot: Uint8Array): readonly HopCommand[] | undefined {
  const reader = new ByteReader(slot)
  const commands: HopCommand[] = []
  while (reader.remaining > 0) {
    const number = reader.u8()
    if (number === numbers.end)
      return reader.rest().every((byte) => byte === 0) ? commands : undefined
    const command = readCommand(number, reader)
    if (command === undefined || !reader.isValid) return undefined
    commands.push(command)
  }
  return commands
}

function readCommand(number: number, reader: ByteReader): HopCommand | undefined {
  if (number === numbers.delay) return { kind: 'delay', delayMs: reader.u32() }
  if (number === numbers.next)
    return { kind: 'next', node: reader.take(nodeIdBytes), mac: reader.take(macBytes) }
  if (number === numbers.recipient) return { kind: 'recipient', id: reader.take(nodeIdBytes) }
  if (number === numbers.reply) return { kind: 'reply', id: reader.take(replyIdBytes) }
  return undefined
}
