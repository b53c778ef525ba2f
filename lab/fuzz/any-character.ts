// The unit of `fc.string` for any text: `fc.string({ unit: anyCharacter })`.

import * as fc from 'fast-check'

const surrogates = { first: 0xd800, count: 0x800 } as const

/**
 * Any code point but a surrogate, as the unit 'binary' of fast-check. That one first builds a table of a million entries, which takes
 * two seconds in each process. The way back lets fast-check mix in its dangerous words, such as `__proto__`.
 */
export const anyCharacter: fc.Arbitrary<string> = fc.nat(0x10ffff - surrogates.count).map(
  (index) => String.fromCodePoint(index < surrogates.first ? index : index + surrogates.count),
  (text) => {
    const [character = '', ...others] = String(text)
    const point = character.codePointAt(0)
    if (point === undefined || others.length > 0) throw new RangeError('not one character')
    return point < surrogates.first ? point : point - surrogates.count
  },
)
