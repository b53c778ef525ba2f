// Values without a meaning that browsers send so that servers stay tolerant (RFC 8701). Each place in a
// ClientHello draws its own value, and the group of the key share is the one of the group list.

import type { Random } from '@myelin/base'

/** The places in which a browser puts such a value. */
export const greasePlaces = ['suite', 'group', 'first', 'last', 'version', 'signature'] as const
export type GreasePlace = (typeof greasePlaces)[number]
export type GreaseValues = Readonly<Record<GreasePlace, number>>

/** 0x0a0a, 0x1a1a … 0xfafa. */
export function isGrease(value: number): boolean {
  return (value & 0x0f0f) === 0x0a0a && value >> 8 === (value & 0xff)
}

export function drawGrease(random: Random): GreaseValues {
  const bytes = random.fill(new Uint8Array(greasePlaces.length))
  const values = Object.fromEntries(
    greasePlaces.map((place, i) => [place, (((bytes[i] as number) & 0xf0) | 0x0a) * 0x0101]),
  ) as Record<GreasePlace, number>
  // An extension may not occur twice (RFC 8446 §4.2).
  if (values.first === values.last) values.last ^= 0x1010
  return values
}
