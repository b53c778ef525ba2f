// What commands say of the holders that only "myelin ca recover" lets renew.

import { printable } from '@myelin/command'

/** How long ago a certificate may have expired, by default. */
export const recoveryBackMs = 30 * 86_400_000
const namesMax = 20

export function holdersText(subjects: readonly string[]): string {
  const names = subjects
    .slice(0, namesMax)
    .map((one) => printable(one.replace(/^CN=([^,]+).*/, '$1')))
  const more = subjects.length - names.length
  return `${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
