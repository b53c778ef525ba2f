// What a member does to hide others. It stands in its presence, as a tag among those of its topics:
//
//   beginning of SHA-256("myelin relay offer")(4) · flags(u8, bit 0: onion routes, bit 1: mixes, bit 2: strict, bit 3: Sphinx) · run(3)
//
// Members that do not know the tag take it for a topic, and one without it is taken to offer both.

/** The numbers that fit in the three bytes of a run, here and in the header of a mix packet. */
const runs = 2 ** 24
const prefix = '4be80d22'
const flags = { onion: 1, mix: 2, strict: 4, sphinx: 8 } as const

export interface RelayOffer {
  readonly onion: boolean
  readonly mix: boolean
  /** It wants all its mail through mixes. */
  readonly isStrict: boolean
  /** Its mix opens the packets of classic Sphinx. */
  readonly sphinx: boolean
  /** Another number after each start, which packets for its mix have to name. Never 0. */
  readonly run: number
}

/** What is not named is not offered. */
export function offerOf(services: Partial<Omit<RelayOffer, 'run'>>, startMs: number): RelayOffer {
  const run = 1 + (Math.floor(startMs) % (runs - 1))
  return { onion: false, mix: false, isStrict: false, sphinx: false, ...services, run }
}

export function encodeOffer({ onion, mix, isStrict, sphinx, run }: RelayOffer): string {
  const services = (onion ? flags.onion : 0) | (mix ? flags.mix : 0) | (sphinx ? flags.sphinx : 0)
  const said = services | (isStrict ? flags.strict : 0)
  return prefix + (said * runs + run).toString(16).padStart(8, '0')
}

export function decodeOffer(tags: readonly string[]): RelayOffer | undefined {
  const tag = tags.findLast((one) => one.startsWith(prefix))
  if (tag === undefined) return undefined
  const number = Number.parseInt(tag.slice(prefix.length), 16)
  const has = (flag: number) => (Math.floor(number / runs) & flag) !== 0
  return {
    onion: has(flags.onion),
    mix: has(flags.mix),
    isStrict: has(flags.strict),
    sphinx: has(flags.sphinx),
    run: number % runs,
  }
}
