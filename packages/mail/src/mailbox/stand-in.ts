// What takes the place of a waiting mail that its store cannot read any more.

import { emptyBytes, type Random } from '@myelin/base'
import { mailIdBytes } from './mail-codec.ts'
import type { Mail } from './ports.ts'

/** Returns a mail that was given up, with this number. Without it, its recipient would hold back later ones. */
export function standInMail(position: Pick<Mail, 'priority' | 'sequence'>, random: Random): Mail {
  const id = random.fill(new Uint8Array(mailIdBytes))
  const times = { createdMs: 1, expiresMs: 1 }
  return {
    ...position,
    ...times,
    id,
    type: '',
    receipt: 'none',
    isKeyed: false,
    payload: emptyBytes,
  }
}
