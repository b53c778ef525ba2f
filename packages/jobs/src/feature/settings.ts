// The settings of jobs.

import { group, hour, integer, milliseconds, second, text } from '@myelin/feature'

const day = 24 * hour

export const settings = {
  jobs: group('Job queues; see docs/guides/jobs.md.', {
    at: text(
      'Where queues live unless a call names a place: an agent, or the address of a broker (default: this agent).',
      {
        default: undefined,
        form: {
          pattern: /^[^\s@]+(?: [^\s@]+)*$/,
          says: 'an agent, or an address without a login',
          isPrivate: true,
        },
      },
    ),
    keepMs: integer(
      'How long the jobs that this agent submits are kept after their end.',
      milliseconds(7 * day, second, 3660 * day),
    ),
    leaseMs: integer(
      'How long a worker may be silent before its jobs go to others.',
      milliseconds(30 * second, 200, hour),
    ),
    bytesMax: integer('Size of the jobs in the home at which new ones are refused.', {
      default: 8 * 2 ** 30,
      min: 2 ** 20,
      max: 2 ** 50,
      unit: 'bytes',
    }),
  }),
}
