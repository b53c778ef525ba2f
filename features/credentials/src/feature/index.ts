// Anonymous credentials as a feature of an agent.

import type { Feature, HealthLine } from '@myelin/feature'
import { onionRoutes } from '@myelin/onion/feature'
import type { CredentialMethods } from './control.ts'
import type { OpenCredentials } from './open.ts'
import type { AgentCredentials, CredentialCore, CredentialSettings } from './ports.ts'
import { credentialSettings, walletName } from './settings.ts'

export type { AgentCredentials, Visit } from './ports.ts'

export interface CredentialNetwork {
  /** Visits in which an agent proves capabilities without its name (docs/guides/hiding/anonymous-credentials.md). */
  readonly credentials: AgentCredentials
}

interface Shape {
  readonly attached: { readonly network: CredentialNetwork }
  readonly core: CredentialCore
  readonly methods: CredentialMethods
}

const offInFipsMode: HealthLine = {
  check: 'visitors',
  state: 'fault',
  says: 'credentials.accept is set, but FIPS mode has no anonymous credentials, so no visitor is admitted',
  mend: 'remove credentials.accept, or use an ordinary agent for visitors',
}

export const credentials: Feature<OpenCredentials, CredentialSettings, Shape> = {
  name: 'credentials',
  needs: [onionRoutes],
  settings: { credentials: credentialSettings },
  reservedTypes: ['onion-visit'],
  stores: [{ path: walletName, writers: 'several', save: 'copy', restore: 'goes on' }],
  forOneCall: ({ credentials }) => ({ credentials: { ...credentials, accept: [] } }),
  isConfigured: ({ settings }) => settings.credentials.accept.length > 0,
  attach: ({ core, settings }, slot) => ({
    ...(core.configuration.crypto?.isFips === true &&
      settings.credentials.accept.length > 0 && { health: async () => [offInFipsMode] }),
    network: {
      credentials: {
        fetch: async () => (await slot.open()).fetch(),
        visit: async (to, options) => (await slot.open()).visit(to, options),
        shownBy: (from) => slot.running?.shownBy(from),
      },
    },
  }),
  open: async (host) => (await import('./open.ts')).OpenCredentials.open(host),
  control: async () => (await import('./control.ts')).credentialControl,
  commands: { credential: async () => (await import('./command.ts')).credential },
}
