// Settings for mail and relays.

import { kib, mib } from '@myelin/base'
import {
  choice,
  flag,
  group,
  hour,
  integer,
  milliseconds,
  pathForm,
  secretPathForm,
  text,
  texts,
} from '@myelin/feature'
import { engineForm, engineUserForm, peerAddressForm } from './setting-forms.ts'

export const mailboxSettings = group(
  'Mail, which is stored until its recipient has it; see docs/guides/messages/mail.md.',
  {
    file: text('File of the mailbox (default: mail/mail.db in the home).', {
      default: undefined,
      form: pathForm,
    }),
    ttlMs: integer(
      'Time to live of sent mail that names none; with 0, such mail does not expire.',
      milliseconds(0, 0, 720 * hour),
    ),
    prefer: choice('What matters most when a path for mail or a link for a bundle is chosen.', {
      choices: ['balanced', 'latency', 'energy', 'reliability', 'privacy'],
      default: 'balanced',
    }),
    outboxMessagesMax: integer('Maximum number of mails to one peer that it has not confirmed.', {
      default: 2_000_000,
      min: 1,
      max: 100_000_000,
      unit: 'mails',
    }),
    outboxBytesMax: integer('Maximum bytes of mail to one peer that it has not confirmed.', {
      default: 4096 * mib,
      min: kib,
      max: 1024 * 1024 * mib,
      unit: 'bytes',
    }),
    inboxMessagesMax: integer('Maximum number of unread mails from all peers.', {
      default: 4_000_000,
      min: 1,
      max: 100_000_000,
      unit: 'mails',
    }),
    inboxBytesMax: integer('Maximum bytes of unread mail from all peers.', {
      default: 4096 * mib,
      min: kib,
      max: 1024 * 1024 * mib,
      unit: 'bytes',
    }),
    handlersMax: integer('Maximum number of mails of one type that are handled at the same time.', {
      default: 64,
      min: 1,
      max: 10_000,
      unit: 'mails',
    }),
    handlerMs: integer(
      'How long a handler may take before its mail is handled again.',
      milliseconds(hour / 4, 1, 24 * hour),
    ),
    attemptsMax: integer('How often a mail is handled before it becomes a dead letter.', {
      default: 5,
      min: 1,
      max: 1000,
      unit: 'attempts',
    }),
  },
)

export const relaySettings = group(
  'Relays, which keep mail for agents that are away; see docs/guides/messages/mail.md#use-a-relay.',
  {
    isOn: flag('Keep encrypted mail for trusted agents.', { default: false }),
    use: texts('Relays that keep mail for this agent. Each address ends in /p2p/<agent id>.', {
      default: [],
      form: peerAddressForm,
      itemsMax: 8,
    }),
    engine: text(
      'Address of a broker that keeps mail for this agent, NATS JetStream or Redis Streams; see docs/guides/messages/mail.md#use-a-relay.',
      {
        default: undefined,
        form: engineForm,
      },
    ),
    engineUser: text('User name at the broker.', { default: undefined, form: engineUserForm }),
    enginePasswordFile: text('File with the password for the broker.', {
      default: undefined,
      form: secretPathForm,
    }),
    parcelsMax: integer('Maximum number of parcels of mail that this relay keeps for others.', {
      default: 100_000,
      min: 1,
      max: 10_000_000,
      unit: 'parcels',
    }),
    bytesMax: integer('Maximum bytes of mail that this relay keeps for others.', {
      default: 1024 * mib,
      min: kib,
      max: 1024 * 1024 * mib,
      unit: 'bytes',
    }),
    senderBytesMax: integer('Maximum bytes of mail that this relay keeps from one sender.', {
      default: 64 * mib,
      min: kib,
      max: 1024 * 1024 * mib,
      unit: 'bytes',
    }),
    recipientBytesMax: integer('Maximum bytes of mail that this relay keeps for one recipient.', {
      default: 256 * mib,
      min: kib,
      max: 1024 * 1024 * mib,
      unit: 'bytes',
    }),
  },
)
