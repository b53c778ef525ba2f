// The settings of jobs.

import {
  flag,
  group,
  hour,
  integer,
  milliseconds,
  second,
  secretPathForm,
  text,
} from '@myelin/feature'

const day = 24 * hour

export const settings = {
  jobs: group('Job queues; see docs/guides/jobs/queues.md.', {
    at: text(
      'Where queues live unless a call names a place: an agent, or the address of a broker (default: this agent).',
      {
        default: undefined,
        form: {
          pattern: /^(?:[a-z]+:\/\/[^\s@:]+@[^\s@]+|[^\s@]+(?: [^\s@]+)*)$/,
          says: 'an agent, or an address without a password',
          isPrivate: true,
        },
      },
    ),
    keyFile: text(
      'File with the key that seals the jobs in a broker, the same for all its agents. Make it with "openssl rand -hex 32".',
      { default: undefined, form: secretPathForm },
    ),
    keepMs: integer(
      'How long the jobs that this agent submits are kept after their end.',
      milliseconds(7 * day, second, 3660 * day),
    ),
    leaseMs: integer(
      'How long a worker may be silent before its jobs go to others.',
      milliseconds(30 * second, 200, hour),
    ),
    servesPeers: flag('Whether other agents can use the queues that this agent keeps.', {
      default: true,
    }),
    bytesMax: integer('Size of the jobs in the home at which new ones are refused.', {
      default: 8 * 2 ** 30,
      min: 2 ** 20,
      max: 2 ** 50,
      unit: 'bytes',
    }),
  }),
}
