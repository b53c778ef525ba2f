// The message types of a mesh carry bytes, which their receivers decode.

import { ok } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'

export function registerBytes({ types }: Pick<Fabric, 'types'>, name: string): void {
  if (types.get(name) === undefined)
    types.register<Uint8Array>({ name, encode: (bytes) => bytes, decode: ok })
}
