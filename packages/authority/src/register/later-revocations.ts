// Carries over what the original register has revoked, distrusted and retired since the backup.
// It takes no valid certificate and no issuer, because that register may have been in other hands.

import { dirname } from 'node:path'
import type { SQLInputValue } from 'node:sqlite'
import type { RevocationReason } from '@myelin/identity/x509'
import { readDatabaseCopy } from '@myelin/storage'
import { CertificateRegister } from './certificate-register.ts'
import { type CarriedOver, carryOverSettings } from './later-settings.ts'

const columns = 'serial, issuer, profile, subject, certificate, issued_ms, not_after_ms'

const laterIssuers =
  'The original has issuers that the backup lacks, so their policies are missing, and what they have revoked would be valid again; compare "myelin ca show" of both.'

export async function carryOverRevocations(path: string, original: string): Promise<CarriedOver> {
  const later = await readDatabaseCopy(original, dirname(path), (database) => ({
    issuers: database.rows('SELECT label, chain, distrusted_ms FROM issuers'),
    settings: database.rows('SELECT name, value FROM settings'),
    revoked: database.rows(
      `SELECT revoked_ms, reason, ${columns} FROM certificates WHERE revoked_ms IS NOT NULL`,
    ),
  }))
  using register = CertificateRegister.open(path)
  const known = later.issuers.filter(([label, chain]) =>
    register.get('SELECT 1 FROM issuers WHERE label = ? AND chain = ?', `${label}`, `${chain}`),
  )
  if (known.length === 0)
    throw new Error(`${original} is of another authority; name the original with --after`)
  // A replica learns all this from its cluster.
  if (register.isReplicated) return { count: 0, doubts: [], notes: [] }
  return await register.write(() => {
    const settings = new Map(later.settings.map(([name, value]) => [`${name}`, `${value}`]))
    const carried = carryOverSettings(register, settings)
    if (known.length < later.issuers.length) carried.doubts.push(laterIssuers)
    const distrust =
      'UPDATE issuers SET distrusted_ms = ? WHERE label = ? AND distrusted_ms IS NULL'
    for (const [label, , atMs] of known)
      if (atMs !== null) carried.count += register.run(distrust, Number(atMs), `${label}`)
    const insert = `INSERT OR IGNORE INTO certificates (${columns}) VALUES (?, ?, ?, ?, ?, ?, ?)`
    for (const [atMs, reason, ...entry] of later.revoked) {
      const [serial, issuer] = entry
      if (!known.some(([label]) => label === issuer)) continue
      register.run(insert, ...(entry as SQLInputValue[]))
      if (register.revoke(serial as Uint8Array, Number(atMs), reason as RevocationReason))
        carried.count += 1
    }
    return carried
  })
}
