// The published names of `myelin/node/mailbox`.

export {
  MailDatabase,
  type MailDatabaseOptions,
  mailFileOf,
  openMailStore,
} from '@myelin/node/mailbox'
