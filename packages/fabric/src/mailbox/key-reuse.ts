// Tells a caller that its mail is not delivered, because other content has used its idempotency key.

import { hexEncode } from '@myelin/base'
import { warnOnce } from '@myelin/base/options'
import { FabricError } from '../errors.ts'
import type { MailOptions } from './mail-options.ts'
import type { Mail } from './ports.ts'
import type { ReceiptEntry } from './receipts.ts'

/** The code of the warning. */
const keyReusedCode = 'MAIL_KEY_REUSED'

/** By default this is no error, because the payload of a repeated call may differ in a timestamp. */
export function reportKeyReuse(
  { id, type }: Pick<Mail, 'id'> & { readonly type?: string },
  { ifKeyReused, onWarning }: MailOptions,
): void {
  const mail = type === undefined ? 'a mail' : `a mail "${type}"`
  const message = `${mail} is not delivered, because mail ${hexEncode(id)} with other content has its idempotency key; give each mail its own key`
  if (ifKeyReused === 'fail') throw new FabricError('FABRIC_KEY_REUSED', message, { kind: 'usage' })
  warnOnce(keyReusedCode, message)
  onWarning?.({ code: keyReusedCode, message })
}

/** This is how a recipient confirms other content under a key that its sender has forgotten. */
export function isOfOtherContent({
  level,
  reason,
}: Pick<ReceiptEntry, 'level' | 'reason'>): boolean {
  return level === 'stored' && reason === 'duplicate'
}
