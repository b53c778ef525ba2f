// Prepares a register from a backup. It does not know what was done since the backup: used numbers
// of revocation lists and trust bundles, and used tokens.

import { CertificateRegister, recoverySettings } from './certificate-register.ts'

/**
 * This is more than the number of lists and bundles between two backups. Verifiers refuse a number
 * that they already know.
 */
const numbersSkipped = 1_000_000

/** Call this before the authority is opened for the first time. Throws `AUTHORITY_STORE`. */
export async function renewRegister(path: string): Promise<void> {
  using register = CertificateRegister.open(path)
  // A replica learns all this from its cluster.
  if (!register.isReplicated) await register.write(() => skipUsedNumbers(register))
}

/** Call this inside `write`. */
export function skipUsedNumbers(register: CertificateRegister): void {
  register.run('UPDATE issuers SET list_number = list_number + ?', numbersSkipped)
  // A list that contains fewer revocations than its issuer has is published again.
  register.run('UPDATE lists SET revocations = -1')
  register.run('DELETE FROM tokens WHERE serial IS NULL')
  const newest = register.get('SELECT max(generation) AS newest FROM bundles')?.newest
  register.set('bundle floor', String(Number(newest ?? 0) + numbersSkipped))
  register.set('bundle', '')
  // It may have been ended since.
  for (const name of recoverySettings) register.set(name, '')
}
