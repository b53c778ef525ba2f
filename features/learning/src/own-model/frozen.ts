// Tensors that no round changes. The file of the weights names them, so they are part of what the members of a sum
// agree on. They are in no update, and get neither masks nor noise.

import { demand } from '../errors.ts'
import { safetensorsMetadata } from '../tensors/safetensors.ts'
import { countOf, type Tensors, theTensor } from './model.ts'

export const frozenKey = 'myelin.frozen'

/** Throws `LEARNING_OPTION_INVALID` unless the metadata of the file has a list of names, or none. */
export function frozenIn(file: Uint8Array): ReadonlySet<string> {
  let names: unknown
  try {
    names = JSON.parse(safetensorsMetadata(file)[frozenKey] ?? '[]')
  } catch {}
  const hint = `"${frozenKey}" in the metadata of the weights must be a list such as ["a", "b"]`
  demand(isNames(names), 'LEARNING_OPTION_INVALID', hint)
  return new Set(names)
}

export function trainedPart(tensors: Tensors, frozen: ReadonlySet<string>): Tensors {
  return frozen.size === 0 ? tensors : new Map([...tensors].filter(([name]) => !frozen.has(name)))
}

export function checkFrozen(
  frozen: readonly string[],
  ties: readonly (readonly string[])[],
  model: Tensors,
): void {
  const check = (isRight: boolean, hint: string) => demand(isRight, 'LEARNING_OPTION_INVALID', hint)
  check(isNames(frozen), 'frozen must be a list of tensor names')
  for (const name of frozen)
    check(model.has(name), `${theTensor(name)} is frozen, but not in the model`)
  const names = new Set(frozen)
  check(countOf(trainedPart(model, names)) > 0, 'all weights are frozen; leave some to train')
  for (const tied of ties) {
    const name = tied.find((one) => names.has(one) !== names.has(tied[0]!)) ?? ''
    check(name === '', `${theTensor(name)} is tied to another; freeze all of its names or none`)
  }
}

function isNames(names: unknown): names is string[] {
  return Array.isArray(names) && names.every((name) => typeof name === 'string')
}
