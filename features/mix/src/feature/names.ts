// The message types of mixes, and the error of an agent that has none.

import { NodeError } from '@myelin/feature'

export const packetType = 'mix-packet'
export const delaysType = 'mix-delays'
export const listType = 'mix-list'

export function noMix(): NodeError {
  const message =
    'this agent has no part in mixes; it needs the settings mesh.isOn and mix.isOn, and mesh.view must be full'
  return new NodeError('NODE_PEER', message)
}
