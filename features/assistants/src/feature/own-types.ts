// The message types of assistants stay registered when the feature ends, and it may open again.

import type { Agent } from '@myelin/fabric'

export function registerOnce(
  { types }: Pick<Agent, 'types'>,
  type: { readonly name: string },
): void {
  if (types.get(type.name) === undefined) types.register(type as never)
}
