// The values that a command gets for some of its options.

import type { OptionSpecs } from './command.ts'

export type OptionValues<Specs extends OptionSpecs> = {
  readonly [Name in keyof Specs]: Specs[Name]['kind'] extends 'flag'
    ? boolean
    : Specs[Name] extends { readonly repeats: true }
      ? readonly string[]
      : string | undefined
}
