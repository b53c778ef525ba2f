// The settings of retained topics.

import { group, type HostOf, secretPathForm, text } from '@myelin/feature'

export const settings = {
  topics: group('Retained topics; see docs/guides/messages/topics.md#retain-a-topic.', {
    broker: text(
      'The address of NATS or Redis, if that keeps the retained topics (default: each publisher keeps its own).',
      {
        default: undefined,
        form: {
          pattern: /^[a-z+]+:\/\/(?:[^\s@:]+@)?[^\s@]+$/,
          says: 'an address without a password',
          isPrivate: true,
        },
      },
    ),
    keyFile: text(
      'File with the key that seals the topics in a broker, the same for all its agents. Make it with "openssl rand -hex 32".',
      { default: undefined, form: secretPathForm },
    ),
  }),
}

export type TopicsHost = HostOf<typeof settings, Record<never, never>>
