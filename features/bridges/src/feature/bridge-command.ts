// What all commands of bridges have in common.

import {
  type DefineCommand,
  defineCommand,
  type OptionSpecs,
  type ServiceHost,
} from '@myelin/command'
import type { ServingAgent } from './bridge-agent.ts'

export type BridgeHost = ServiceHost<ServingAgent>

export const defineBridge: DefineCommand<BridgeHost> = defineCommand

export const bridgeOptions = {
  type: {
    kind: 'text',
    short: 't',
    value: 'TYPE',
    repeats: true,
    describes:
      'Message type that peers can send across, which can be one of your own (default data).',
  },
} as const satisfies OptionSpecs
