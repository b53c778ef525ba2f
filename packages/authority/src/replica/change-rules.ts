// What a replica checks before it accepts a change, because any member can write to the cluster.
// Nothing that was issued, revoked or distrusted is taken back, no number of a list falls, and every
// issuer, certificate and list has the signature of a key that the members share.

import { equalBytes } from '@myelin/base'
import {
  type Certificate,
  checkSignature,
  decodeCertificate,
  decodePemChain,
  decodeRevocationList,
  modernAlgorithms,
  revocationReasons,
} from '@myelin/identity/x509'
import { clockSkewMs } from '../limits.ts'
import { keyFingerprint } from '../revocation/trust-bundle.ts'
import { invalidChange, type Row, type RowChange, type Table } from './row-changes.ts'

export interface RuleParts {
  /** The fingerprints of the keys of which the member has a share. */
  readonly keys: readonly string[]
  readonly nowMs: number
  /** Returns the certificate of an issuer in the register. */
  issuerOf(label: string): Certificate | undefined
}

/** Whether a row may become another one. `after` is undefined if it is deleted. */
const successions: Record<Table, (before: Row, after: Row | undefined) => boolean> = {
  settings: () => true,
  issuers: (before, after) =>
    after !== undefined &&
    after.chain === before.chain &&
    after.settings === before.settings &&
    (before.distrusted_ms === null || after.distrusted_ms !== null) &&
    Number(after.list_number) >= Number(before.list_number),
  certificates: (before, after) =>
    after !== undefined &&
    after.subject === before.subject &&
    equalBytes(bytesOf(after.certificate), bytesOf(before.certificate)) &&
    (before.revoked_ms === null || keepsRevocation(before, after)),
  lists: () => true,
  tokens: () => true,
  bundles: (before, after) => after?.text === before.text,
}

const validities: Record<Table, (row: Row, parts: RuleParts) => boolean> = {
  // A source of grants would make the replica call an address that another member has chosen.
  settings: ({ name, value }) => name !== 'grants' || value === '',
  issuers: isSharedIssuer,
  certificates: isSignedCertificate,
  lists: isSignedList,
  tokens: () => true,
  bundles: () => true,
}

/** Throws `register_invalid`. */
export function requireSuccession(before: Row | undefined, { table, row }: RowChange): void {
  if (before !== undefined && !successions[table](before, row))
    throw invalidChange(`it takes back an entry of the ${table}`)
}

/** Throws `register_invalid`. */
export function requireValid({ table, row }: RowChange, parts: RuleParts): void {
  if (row !== undefined && !validities[table](row, parts))
    throw invalidChange(`an entry of the ${table} is forged, or this member lacks its key`)
}

/** Returns the table of the first row that a new replica would refuse, or undefined. */
export function invalidTableOf(
  snapshot: readonly RowChange[],
  { keys, nowMs }: Omit<RuleParts, 'issuerOf'>,
): Table | undefined {
  const issuers = snapshot.flatMap(({ table, row }) =>
    table === 'issuers' && row ? [[row.label, chainOf(row)[0]] as const] : [],
  )
  const byLabel = new Map(issuers)
  const parts: RuleParts = { keys, nowMs, issuerOf: (label) => byLabel.get(label) }
  return snapshot.find(({ table, row }) => row && !validities[table](row, parts))?.table
}

/** Returns no certificate if one of the chain is malformed. */
export function chainOf({ chain }: Row): Certificate[] {
  const encoded = decodePemChain(String(chain))
  const decoded = encoded.ok ? encoded.value.map((one) => decodeCertificate(one)) : []
  return decoded.every((one) => one.ok) ? decoded.map((one) => one.value) : []
}

function isSharedIssuer(row: Row, { keys }: RuleParts): boolean {
  const chain = chainOf(row)
  const isSigned = (certificate: Certificate, at: number): boolean =>
    checkSignature(certificate, chain[at + 1] ?? certificate, modernAlgorithms) === undefined
  // A change of the members drops the key of a distrusted issuer if too few have a share of it.
  const isShared =
    row.distrusted_ms !== null || chain.every((one) => keys.includes(keyFingerprint(one)))
  const isNamed =
    /^[a-z][a-z0-9-]*$/.test(`${row.label}`) && row.label === `${row.family}-${row.generation}`
  return chain.length > 0 && isShared && isNamed && chain.every(isSigned)
}

/**
 * After a lost log, two members may have revoked a certificate apart. An earlier time or the reason
 * `superseded` would let its name be enrolled again.
 */
function keepsRevocation(before: Row, after: Row): boolean {
  const isWeaker = after.reason === 'superseded' && before.reason !== 'superseded'
  return (
    after.revoked_ms !== null && Number(after.revoked_ms) >= Number(before.revoked_ms) && !isWeaker
  )
}

/** The members sign no list with another entry, so one would end the lists of its issuer. */
function isListable({ reason, revoked_ms }: Row, nowMs: number): boolean {
  const isKnown = Object.hasOwn(revocationReasons, String(reason)) && reason !== 'removeFromCRL'
  return isKnown && Number(revoked_ms) >= 0 && Number(revoked_ms) <= nowMs + clockSkewMs
}

function isSignedCertificate(row: Row, { issuerOf, nowMs }: RuleParts): boolean {
  const decoded = decodeCertificate(bytesOf(row.certificate))
  const issuer = issuerOf(String(row.issuer))
  return (
    decoded.ok &&
    issuer !== undefined &&
    equalBytes(decoded.value.serialNumber, bytesOf(row.serial)) &&
    decoded.value.notAfterMs === row.not_after_ms &&
    (row.revoked_ms === null || isListable(row, nowMs)) &&
    checkSignature(decoded.value, issuer, modernAlgorithms) === undefined
  )
}

function isSignedList(row: Row, { issuerOf }: RuleParts): boolean {
  const decoded = decodeRevocationList(bytesOf(row.list))
  const issuer = issuerOf(String(row.issuer))
  return (
    decoded.ok &&
    issuer !== undefined &&
    Number(decoded.value.number) === row.number &&
    checkSignature(decoded.value, issuer, modernAlgorithms) === undefined
  )
}

function bytesOf(cell: unknown): Uint8Array {
  return cell instanceof Uint8Array ? cell : new Uint8Array(0)
}
