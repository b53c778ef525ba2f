// The capabilities that a peer needs to send or receive a message type. The four layer messages of
// neural networks need one each, and so do encrypted inference and the passes of a PyTorch stage.
// Other types need none, unless their registration or the policy says so. Requirements add up, so
// neither can remove those of the other.

import { type CapabilityMask, capabilityBits, noCapabilities } from '@myelin/identity'

/** The required capabilities of the neural message types. */
export const neuralCapabilities: ReadonlyMap<string, CapabilityMask> = new Map([
  ['forward-data', capabilityBits['forward-propagation']],
  ['encrypted-inference', capabilityBits['forward-propagation']],
  ['backward-data', capabilityBits.backpropagation],
  ['hebbian-data', capabilityBits['hebbian-learning']],
  ['weight-sync', capabilityBits['weight-sync']],
])

/** Each stage that serves a PyTorch module has two types, which end with its name. */
const prefixCapabilities: readonly (readonly [prefix: string, mask: CapabilityMask])[] = [
  ['module-forward-', capabilityBits['forward-propagation']],
  ['module-backward-', capabilityBits.backpropagation],
]

/**
 * The registered message types with their requirements. `MessageTypes` of @myelin/wire implements
 * it.
 */
export interface TypeRegister {
  /** Changes with every registration. */
  readonly revision: number
  get(type: string): { readonly capabilities?: CapabilityMask } | undefined
}

export function requiredCapabilities(
  type: string,
  byPolicy: Readonly<Record<string, CapabilityMask>>,
  types: TypeRegister | undefined,
): CapabilityMask {
  const demanded = Object.hasOwn(byPolicy, type)
    ? (byPolicy[type] as CapabilityMask)
    : noCapabilities
  const neural =
    neuralCapabilities.get(type) ??
    prefixCapabilities.find(([prefix]) => type.startsWith(prefix))?.[1] ??
    noCapabilities
  return neural | demanded | (types?.get(type)?.capabilities ?? noCapabilities)
}
