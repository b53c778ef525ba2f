// Settings of an agent that admits anonymous visitors.

import { group, integer, selection, texts } from '@myelin/feature'
import { type CapabilityName, capabilityBits } from '@myelin/identity'

/** In the home, with the credentials of today and tomorrow. */
export const walletName = 'credentials.json'

export const credentialSettings = group(
  'Visitors that prove capabilities without their name; see docs/guides/hiding/anonymous-credentials.md.',
  {
    accept: {
      ...selection(
        'Capabilities that anonymous visitors may show and use. Without any, the agent takes no visits.',
        { choices: Object.keys(capabilityBits) as CapabilityName[], default: [] },
      ),
      itemsMin: 0,
    },
    roles: texts('Roles whose types, resources and rates limit visitors further.', {
      default: ['certified'],
      itemsMax: 16,
    }),
    visitsMax: integer('Number of visits at once.', {
      default: 64,
      min: 1,
      max: 1024,
      unit: 'visits',
    }),
    visitMs: integer('A visit ends after this time.', {
      default: 600_000,
      min: 1000,
      max: 86_400_000,
      unit: 'ms',
    }),
  },
)
