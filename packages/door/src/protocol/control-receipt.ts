// The receipt of a mail, as commands and programs read it. Pure.

import { base64urlEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Receipt } from '@myelin/mail'

export interface ControlReceipt {
  readonly level: string
  /** The id of the mail: 32 hexadecimal digits. */
  readonly id: string
  readonly signer: AgentId
  readonly atMs: number
  /** The receipt for `myelin receipt verify`, in base64url. */
  readonly encoded: string
}

export function describeReceipt({ level, id, signer, atMs, encoded }: Receipt): ControlReceipt {
  return { level, id, signer, atMs, encoded: base64urlEncode(encoded) }
}
