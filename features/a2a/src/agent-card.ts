// The card of an agent (A2A 1.0 §4.4 and §8).

import type {
  AgentCapabilities,
  AgentCard,
  AgentInterface,
  AgentSkill,
  SecurityScheme,
} from '@a2a-js/sdk'
import { receiptExtension } from './tasks/task-receipt.ts'

export interface CardParts {
  readonly name: string
  readonly description: string
  readonly version: string
  /** Where both bindings are. */
  readonly url: string
  /** Further ways to the agent. */
  readonly interfaces?: readonly AgentInterface[] | undefined
  readonly skills: readonly (Pick<AgentSkill, 'id' | 'name' | 'description'> &
    Partial<AgentSkill>)[]
  readonly capabilities?: Partial<AgentCapabilities>
  /** Media types, also `text/*`. */
  readonly inputModes?: readonly string[]
  readonly outputModes?: readonly string[]
  /** How clients prove who they are; nothing for a server that only this machine reaches. */
  readonly security?: Readonly<Record<string, SecurityScheme>> | undefined
}

export const bearerSecurity: Readonly<Record<string, SecurityScheme>> = {
  bearer: {
    scheme: {
      $case: 'httpAuthSecurityScheme',
      value: {
        description: 'A token that the owner of the agent has given out.',
        scheme: 'Bearer',
        bearerFormat: '',
      },
    },
  },
}

export function agentCard(parts: CardParts): AgentCard {
  const {
    name,
    description,
    version,
    url,
    skills,
    capabilities,
    security = {},
    interfaces = [],
  } = parts
  const { inputModes = ['text/plain'], outputModes = ['text/plain'] } = parts
  return {
    name,
    description,
    version,
    supportedInterfaces: [
      ...['JSONRPC', 'HTTP+JSON'].map((protocolBinding) => ({
        url,
        protocolBinding,
        tenant: '',
        protocolVersion: '1.0',
      })),
      ...interfaces,
    ],
    provider: undefined,
    capabilities: {
      streaming: true,
      pushNotifications: false,
      extensions: [receiptExtension],
      ...capabilities,
    },
    securitySchemes: { ...security },
    // Any one of the schemes is enough.
    securityRequirements: Object.keys(security).map((scheme) => ({
      schemes: { [scheme]: { list: [] } },
    })),
    defaultInputModes: [...inputModes],
    defaultOutputModes: [...outputModes],
    skills: skills.map((skill) => ({
      tags: ['chat'],
      examples: [],
      inputModes: [],
      outputModes: [],
      securityRequirements: [],
      ...skill,
    })),
    signatures: [],
  }
}
