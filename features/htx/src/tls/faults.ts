// What can be wrong with the answers of a server, and the alert that tells it so.

import type { AlertName } from './alerts.ts'

interface FaultRule {
  readonly alert: AlertName
  readonly reason: string
}

export const tlsFaults = {
  record_type: { alert: 'unexpected_message', reason: 'the server does not speak TLS' },
  record_too_long: { alert: 'record_overflow', reason: 'a record is too long' },
  record_changed: { alert: 'bad_record_mac', reason: 'a record was changed on its way' },
  record_plain: { alert: 'unexpected_message', reason: 'a record is not encrypted' },
  record_out_of_order: { alert: 'unexpected_message', reason: 'a record is out of order' },
  record_between_keys: { alert: 'unexpected_message', reason: 'a record belongs to two keys' },
  records_idle: { alert: 'unexpected_message', reason: 'too many records have no content' },
  message_too_long: { alert: 'illegal_parameter', reason: 'a handshake message is too long' },
  message_malformed: { alert: 'decode_error', reason: 'a handshake message is malformed' },
  message_out_of_order: { alert: 'unexpected_message', reason: 'a message is out of order' },
  version: { alert: 'protocol_version', reason: 'the server does not speak TLS 1.3' },
  choice_not_offered: {
    alert: 'illegal_parameter',
    reason: 'the server chose what was not offered',
  },
  extension_not_offered: {
    alert: 'unsupported_extension',
    reason: 'the server answered an extension that was not offered',
  },
  extension_misplaced: {
    alert: 'illegal_parameter',
    reason: 'an extension is in a message where it must not be',
  },
  extension_missing: { alert: 'missing_extension', reason: 'a message lacks an extension' },
  field_invalid: { alert: 'illegal_parameter', reason: 'a field has a value that is not allowed' },
  downgrade: {
    alert: 'illegal_parameter',
    reason: 'the server speaks TLS 1.3, but the offer of it was removed on its way',
  },
  share_missing: { alert: 'missing_extension', reason: 'the server has sent no key' },
  share_invalid: { alert: 'illegal_parameter', reason: 'the key of the server is not valid' },
  retry_repeated: {
    alert: 'unexpected_message',
    reason: 'the server asks for a third ClientHello',
  },
  retry_useless: {
    alert: 'illegal_parameter',
    reason: 'the server asks again for what it has, or for what was not offered',
  },
  cookie_too_long: { alert: 'illegal_parameter', reason: 'the cookie of the server is too long' },
  ech_refused: {
    alert: 'ech_required',
    reason: 'the server cannot decrypt the name of the site; its ECH configuration is outdated',
  },
  certificate_malformed: {
    alert: 'bad_certificate',
    reason: 'the certificate of the server is malformed',
  },
  certificate_refused: {
    alert: 'certificate_unknown',
    reason: 'the certificate of the server is not trusted',
  },
  proof_invalid: {
    alert: 'decrypt_error',
    reason: 'the server does not have the key of its certificate',
  },
  handshake_changed: { alert: 'decrypt_error', reason: 'the handshake was changed on its way' },
  client_failed: { alert: 'internal_error', reason: 'the client has failed' },
} as const satisfies Readonly<Record<string, FaultRule>>

export type TlsFault = keyof typeof tlsFaults
