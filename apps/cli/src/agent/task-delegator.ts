// The user's agent as the delegator of a task's agent, which then shows its certificate.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isRequirement, realPathOf, settingAt } from '@myelin/agent/requirements'
import { base64urlDecode } from '@myelin/base'
import { CliError } from '@myelin/command'
import { type Configuration, type Delegator, heldCertificateName } from '@myelin/node'
import type { ConfigurationRequest } from '../configuration/configuration.ts'
import { openAgentControl } from './agent-control.ts'
import { loadAgentSettings } from './agent-home.ts'

export interface TaskDelegator extends Delegator {
  /** What it requires of the certificates of peers, by the names in the group `certificates`. */
  readonly requirements: Readonly<Record<string, unknown>>
}

interface DelegatorSearch {
  /** The home and the settings of the task's agent. */
  readonly home: string | undefined
  readonly configuration: Configuration
  /** The home of the user's agent, if that is not the one that other commands use. */
  readonly agentHome: string | undefined
  readonly environment: ConfigurationRequest['environment']
}

/** Without `roles`: a certificate alone gives its holder no part in the task. */
const inherited: readonly string[] = [
  ...['admission', 'revocation', 'attestedRoles'],
  ...['network', 'trustDomain', 'organizations'],
]

/** Undefined if the task's agent has a certificate itself, or the user's agent has none. */
export async function findDelegator(search: DelegatorSearch): Promise<TaskDelegator | undefined> {
  const { home, configuration, agentHome, environment } = search
  if (hasCertificate(home, configuration)) return undefined
  const options = { home: agentHome, config: [], set: [] }
  const agent = await loadAgentSettings({ options, environment, isQuiet: true }).catch((error) => {
    if (agentHome !== undefined || !(error instanceof CliError)) throw error
  })
  if (agent === undefined || !hasCertificate(agent.home, agent.configuration)) return undefined
  if (home !== undefined && realPathOf(home) === realPathOf(agent.home)) return undefined
  const requirements = inherited
    .map((name) => [name, settingAt(agent.configuration, `certificates.${name}`)] as const)
    .filter(([name, value]) => value !== undefined && isRequirement(`certificates.${name}`, value))
  const { admission } = agent.configuration.certificates
  return {
    requirements: {
      ...Object.fromEntries(requirements),
      ...(admission !== 'ignore' && { roles: [] }),
    },
    isRequired: admission === 'require',
    async grant(delegate) {
      await using control = await openAgentControl(agent)
      const { delegation, anchors, ...rest } = await control.call('delegate', { agent: delegate })
      return { ...rest, delegation: bytesOf(delegation), anchors: anchors.map(bytesOf) }
    },
  }
}

function hasCertificate(home: string | undefined, { certificates }: Configuration): boolean {
  if (certificates.chainFile !== undefined) return true
  return home !== undefined && existsSync(join(home, heldCertificateName))
}

function bytesOf(text: string): Uint8Array {
  return base64urlDecode(text) as Uint8Array
}
