// Settings for onion routes, which hide who talks to whom.

import { agentIdForm, flag, group, integer, texts } from '@myelin/feature'
import { hopDelayMsMax, onionHopsMax } from '../limits.ts'

/** In the home: the ids of the entry guards, one in each line. */
export const guardsFile = 'myelin-guards.txt'

export const onionSettings = group(
  'Onion routes, which hide with whom an agent talks; see docs/guides/hiding/onion-routing.md.',
  {
    isOn: flag('Let the other members of the mesh use this agent for their routes.', {
      default: true,
    }),
    hide: texts('Ids of the peers with which this agent talks over onion routes only.', {
      default: [],
      form: agentIdForm,
      itemsMax: 1024,
    }),
    hops: integer('Number of agents on a route.', {
      default: 3,
      min: 1,
      max: onionHopsMax,
      unit: 'agents',
    }),
    buildMs: integer('How long building a route may take.', {
      default: 30_000,
      min: 1000,
      max: 600_000,
      unit: 'ms',
    }),
    idleMs: integer('A route on which nothing travels ends after this time.', {
      default: 300_000,
      min: 10_000,
      max: 86_400_000,
      unit: 'ms',
    }),
    rotateMs: integer('A route is replaced by one through other agents after this time.', {
      default: 600_000,
      min: 10_000,
      max: 86_400_000,
      unit: 'ms',
    }),
    rotateBytes: integer(
      'A route is also replaced when so much has travelled on it. 0 sets no such limit.',
      { default: 0, min: 0, max: 2 ** 40, unit: 'bytes' },
    ),
    routesMax: integer('Number of routes that this agent may have at once.', {
      default: 100,
      min: 1,
      max: 10_000,
      unit: 'routes',
    }),
    delayMs: integer(
      'How long each agent on a route holds back data on average, so that others cannot match what comes and goes.',
      { default: 0, min: 0, max: hopDelayMsMax, unit: 'ms' },
    ),
  },
)
