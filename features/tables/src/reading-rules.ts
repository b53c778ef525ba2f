// The options of a table that say what a cell means. A model keeps them.

export const dateOrders = ['day-first', 'month-first'] as const
export type DateOrder = (typeof dateOrders)[number]

/** They are described in `TableOptions`. */
export interface ReadingRules {
  readonly decimal?: '.' | ',' | undefined
  readonly missing?: readonly string[] | undefined
  readonly dateOrder?: DateOrder | undefined
}
