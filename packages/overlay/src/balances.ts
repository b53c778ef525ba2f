// The strategies of anycast, apart from their code, because every agent checks their names.

/** How requests are distributed (docs/guides/messages/anycast.md). */
export const balances = [
  'nearest',
  'in-turn',
  'least-busy',
  'two-choices',
  'consistent-hash',
] as const
/** One of `balances`. */
export type Balance = (typeof balances)[number]
