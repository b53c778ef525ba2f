// The store for the mail of an agent: a file in its home, or memory for an agent without one. If
// the file cannot be used, the agent runs without a mailbox until it can, and senders are told why.

import { join, resolve } from 'node:path'
import type { Clock, Logger, Random } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { type MailStore, MemoryMailStore } from '@myelin/mail'
import { LastingMailStore } from '@myelin/mail/store'
import type { Configuration } from '../configuration/config-settings.ts'

export interface MailStoreParts {
  readonly configuration: Configuration
  readonly random: Random
  readonly logger: Logger
  readonly clock?: Clock | undefined
}

/** The file of an agent's mail. Undefined for an agent without a home. */
export function mailFileOf({ home, mailbox }: Configuration): string | undefined {
  if (mailbox.file !== undefined) return resolve(mailbox.file)
  return home === undefined ? undefined : join(resolve(home), 'mail', 'mail.db')
}

export function openMailStore(parts: MailStoreParts): MailStore {
  const { configuration, random, logger, clock = systemClock } = parts
  const path = mailFileOf(configuration)
  if (path === undefined) return new MemoryMailStore(random)
  const home = configuration.mailbox.file === undefined ? configuration.home : undefined
  return new LastingMailStore({ path, home, random, logger, clock })
}
